import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.InvalidAlgorithmParameterException;
import java.security.KeyPair;
import java.security.SignatureException;
import java.security.spec.PSSParameterSpec;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Signatures to verify, and the data of those signatures and MACs that the HSM gets unhashed. */
final class SignatureTargets extends Targets {

  private static final Set<Class<?>> REFUSALS = Set.of(SignatureException.class);

  SignatureTargets(KeyStock stock) throws Exception {
    super(stock);
    for (String hash : List.of("NONE", "SHA1", "SHA224", "SHA256", "SHA384", "SHA512")) {
      addSignature(hash + "withRSA", rsa.own(), null);
      addSignature(hash + "withECDSA", ec.own(), null);
      addSignature(hash + "withECDSAinP1363Format", ec.own(), null);
      if (!hash.equals("NONE")) {
        addSignature(hash + "withRSA/PSS", rsa.own(), null);
        addSignature(hash + "withRSAandMGF1", rsa.own(), null);
      }
    }

    addSignature("RSASSA-PSS", rsa.own(), Jca.pss("SHA-256"));
    addSignature("Ed25519", stock.edwards.own(), null);
    addSignature("Ed25519ph", stock.edwards.own(), null);
    addSignature("ML-DSA", mldsa, null);
    addSignature("ML-DSA-EXTERNAL-MU", mldsa, null);
    addPssParameters();

    for (String name : Stream.concat(Jca.HMACS.stream(), Stream.of("AESCMAC")).toList()) {
      add("data of " + name, List.of(bytes(16_224), bytes(20)), Set.of(ProviderException.class),
          input -> Jca.mac(Jca.HSM, name, name.equals("AESCMAC") ? aes : generic).doFinal(input));
    }
  }

  private void addSignature(String name, KeyPair pair, PSSParameterSpec parameters) throws Exception {
    byte[] data = bytes(64);
    addAuthenticated("signature of " + name, Jca.sign(Jca.HSM, name, pair.getPrivate(), parameters, data), REFUSALS,
        input -> Jca.verifies(Jca.HSM, name, pair.getPublic(), parameters, data, input));
    if (name.matches("NONE.*|ML-DSA.*|Ed25519")) {
      add("data of " + name, data, REFUSALS, input -> Jca.sign(Jca.HSM, name, pair.getPrivate(), null, input));
    }
  }

  /** The JDK parses the changed encoding; the provider sees only those that the JDK accepts. */
  private void addPssParameters() throws Exception {
    AlgorithmParameters valid = AlgorithmParameters.getInstance("RSASSA-PSS");
    valid.init(Jca.pss("SHA-256"));
    Set<Class<?>> refusals = Set.of(InvalidAlgorithmParameterException.class, SignatureException.class);
    add("encoded parameters of RSASSA-PSS", valid.getEncoded(), refusals, input -> {
      AlgorithmParameters parsed = AlgorithmParameters.getInstance("RSASSA-PSS");
      PSSParameterSpec spec;
      try {
        parsed.init(input);
        spec = parsed.getParameterSpec(PSSParameterSpec.class);
      } catch (IOException | RuntimeException e) {
        return null;
      }
      return Jca.sign(Jca.HSM, "RSASSA-PSS", rsa.own().getPrivate(), spec, new byte[0]);
    });
  }
}
