import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import java.security.Signature;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.Mac;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Uses keys without naming a provider, and prints the provider that JCA chose. The first argument is an RSA key as
 * PKCS#8 in Base64, each other "TYPE ALGORITHM KEY". Prints a line each for extractable, other and software keys, first
 * with CloudHSM as the last provider, then as the first.
 */
public final class Choice {

  private enum Place { EXTRACTABLE, INSIDE, SOFTWARE }

  private static final byte[] DATA = new byte[32];

  private Choice() {}

  public static void main(String[] args) throws Exception {
    Provider hsm = Security.getProvider(Jca.HSM);
    KeyPair rsa = Jca.readRsa(Base64.getDecoder().decode(args[0]));
    Map<String, Object> keys = new HashMap<>();

    for (int position : List.of(99, 1)) {
      Security.removeProvider(Jca.HSM);
      Security.insertProviderAt(hsm, position);
      for (Place place : Place.values()) {
        for (String argument : Arrays.copyOfRange(args, 1, args.length)) {
          String[] words = argument.split(" ");
          if (!keys.containsKey(words[2] + place)) {
            keys.put(words[2] + place, newKey(words[2], place, rsa));
          }
          System.out.print(use(words[0], words[1], keys.get(words[2] + place)) + " ");
        }
        System.out.println();
      }
    }

    try {
      Mac.getInstance("HmacMD5", hsm);
    } catch (NoSuchAlgorithmException e) {
      System.out.println("not listed: " + hsm.getService("Cipher", "AES/CBC/ISO10126Padding"));
    }
    XmlKeys.signAndValidate();
  }

  private static String use(String type, String algorithm, Object key) throws Exception {
    try {
      return switch (type) {
        case "Cipher" -> key instanceof KeyPair pair ? decrypt(algorithm, pair) : encrypt(algorithm, (Key) key);
        case "Failure" -> fail(algorithm, (Key) key);
        case "Mac" -> authenticate(algorithm, (Key) key);
        case "KeyAgreement" -> agree(algorithm, (KeyPair) key);
        default -> sign(algorithm, (KeyPair) key);
      };
    } catch (InvalidKeyException e) {
      return "refused";
    }
  }

  private static String encrypt(String algorithm, Key key) throws Exception {
    Cipher cipher = Cipher.getInstance(algorithm);
    cipher.init(Cipher.ENCRYPT_MODE, key);
    byte[] encrypted = cipher.doFinal(DATA);
    Cipher back = Cipher.getInstance(algorithm);
    back.init(Cipher.DECRYPT_MODE, copyIfPossible(key), cipher.getParameters());
    return nameIf(Arrays.equals(back.doFinal(encrypted), DATA), cipher.getProvider());
  }

  /** Passes parameters that the cipher refuses before it reads the key. */
  private static String fail(String algorithm, Key key) {
    try {
      Cipher.getInstance(algorithm).init(Cipher.ENCRYPT_MODE, key, new IvParameterSpec(new byte[12]));
      return "wrong";
    } catch (GeneralSecurityException e) {
      return "refused";
    }
  }

  private static String decrypt(String algorithm, KeyPair pair) throws Exception {
    Cipher jdk = Jca.jdkCipher(algorithm, Cipher.ENCRYPT_MODE, pair.getPublic(), null);
    Cipher cipher = Cipher.getInstance(algorithm);
    cipher.init(Cipher.DECRYPT_MODE, pair.getPrivate());
    return nameIf(Arrays.equals(cipher.doFinal(jdk.doFinal(DATA)), DATA), cipher.getProvider());
  }

  private static String authenticate(String algorithm, Key key) throws Exception {
    Mac mac = Mac.getInstance(algorithm);
    mac.init(key);
    Mac again = Mac.getInstance(algorithm);
    again.init(copyIfPossible(key));
    return nameIf(Arrays.equals(mac.doFinal(DATA), again.doFinal(DATA)), mac.getProvider());
  }

  private static String agree(String algorithm, KeyPair pair) throws Exception {
    KeyAgreement agreement = KeyAgreement.getInstance(algorithm);
    agreement.init(pair.getPrivate());
    agreement.doPhase(pair.getPublic(), true);
    return agreement.getProvider().getName();
  }

  private static String sign(String algorithm, KeyPair pair) throws Exception {
    Signature signer = Signature.getInstance(algorithm);
    signer.initSign(pair.getPrivate());
    Signature verifier = Signature.getInstance(algorithm);
    verifier.initVerify(pair.getPublic());
    for (Signature each : List.of(signer, verifier)) {
      if (algorithm.equals("RSASSA-PSS")) {
        each.setParameter(Jca.pss("SHA-256"));
      }
      each.update(DATA);
    }
    return nameIf(verifier.verify(signer.sign()), signer.getProvider());
  }

  private static Key copyIfPossible(Key key) {
    return key.getEncoded() == null ? key : new SecretKeySpec(key.getEncoded(), key.getAlgorithm());
  }

  private static String nameIf(boolean correct, Provider provider) {
    return correct ? provider.getName() : "wrong";
  }

  private static Object newKey(String algorithm, Place place, KeyPair rsa) throws Exception {
    boolean software = place == Place.SOFTWARE;
    KeyAttributesMap map = Jca.map(KeyAttribute.EXTRACTABLE, place == Place.EXTRACTABLE);
    byte[] curve = algorithm.equals("EC") ? EcParams.EC_CURVE_PRIME256 : EcParams.EC_CURVE_ED25519;
    return switch (algorithm) {
      case "RSA" -> software ? rsa : Jca.generatePair("RSA", Jca.map(KeyAttribute.MODULUS_BITS, 2048), map);
      case "EC", "Ed25519" -> software
          ? KeyPairGenerator.getInstance(algorithm, "SunEC").generateKeyPair()
          : Jca.generatePair(algorithm, Jca.map(KeyAttribute.EC_PARAMS, curve), map);
      default -> software
          ? new SecretKeySpec(new byte[24], algorithm)
          : Jca.generateKey(algorithm, Jca.with(map, KeyAttribute.SIZE, 192));
    };
  }
}
