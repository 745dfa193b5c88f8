import java.security.Key;
import java.security.spec.AlgorithmParameterSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;

/** Wrapped keys that were changed, and changed keys that are wrapped correctly. */
final class UnwrapTargets extends Targets {

  private static final Set<String> SECRETS = Set.of("AES", "DESede", "GenericSecret");

  UnwrapTargets(KeyStock stock, byte[] encodedMldsa) throws Exception {
    super(stock);
    for (String padding : List.of("NoPadding", "PKCS5Padding", "ZeroPadding")) {
      addWrapped("AESWrap/ECB/" + padding, Kind.AUTHENTICATED);
    }
    addWrapped(Jca.GCM, Kind.AUTHENTICATED);
    addWrapped("RSA/ECB/PKCS1Padding", Kind.PLAIN);
    for (String padding : Jca.OAEP_HASHES.keySet()) {
      addWrapped("RSA" + padding, Kind.AUTHENTICATED);
      addWrapped("RSAAESWrap" + padding, Kind.AUTHENTICATED);
    }

    addValue("AES", bytes(32));
    addValue("DESede", bytes(24));
    addValue("GenericSecret", bytes(50));
    addValue("RSA", rsa.software().getPrivate().getEncoded());
    addValue("EC", ec.software().getPrivate().getEncoded());
    addValue("Ed25519", stock.edwards.software().getPrivate().getEncoded());
    addValue("ML-DSA", encodedMldsa);
  }

  private void addWrapped(String name, Kind kind) throws Exception {
    List<Key> payloads = new ArrayList<>(List.of(aes, desede, generic));
    if (!name.startsWith("RSA/") && !name.endsWith("/NoPadding")) {
      Stream.of(rsa.own(), ec.own(), stock.edwards.own(), mldsa).forEach(pair -> payloads.add(pair.getPrivate()));
    }
    boolean isRsa = name.startsWith("RSA");
    for (Key payload : payloads) {
      Cipher cipher = Jca.cipher(name, Cipher.WRAP_MODE, isRsa ? rsa.own().getPublic() : aes, null);
      List<byte[]> valid = List.of(cipher.wrap(payload));
      AlgorithmParameterSpec spec = name.equals(Jca.GCM) ? new GCMParameterSpec(128, cipher.getIV()) : null;
      add("unwrap " + payload.getAlgorithm() + " with " + name, kind, valid, KEY,
          input -> unwrap(name, isRsa ? rsa.own().getPrivate() : aes, spec, input, payload.getAlgorithm()));
    }
  }

  /** Adds unwrapping without authentication, and values that are wrapped correctly, so that the HSM parses them. */
  private void addValue(String algorithm, byte[] valid) throws Exception {
    add("unwrap " + algorithm + " with AES/CBC/NoPadding", List.of(bytes(16), bytes(32)), KEY,
        input -> unwrap("AES/CBC/NoPadding", aes, new IvParameterSpec(new byte[16]), input, algorithm));
    add("value for " + algorithm + " in AESWrap/ECB/ZeroPadding", valid, KEY, input -> {
      Cipher jdk = Jca.jdkCipher("AES/KWP/NoPadding", Cipher.WRAP_MODE, stock.aes.get(2).software(), null);
      byte[] wrapped = input.length == 0 ? input : jdk.wrap(secret(input, "Any"));
      return unwrap("AESWrap/ECB/ZeroPadding", aes, null, wrapped, algorithm);
    });
  }

  private static Key unwrap(String name, Key key, AlgorithmParameterSpec spec, byte[] input, String algorithm)
      throws Exception {
    int kind = SECRETS.contains(algorithm) ? Cipher.SECRET_KEY : Cipher.PRIVATE_KEY;
    return Jca.cipher(name, Cipher.UNWRAP_MODE, key, spec).unwrap(input, algorithm, kind);
  }
}
