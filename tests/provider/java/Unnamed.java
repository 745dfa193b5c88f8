import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.MldsaAlgorithm;
import java.security.Key;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.Security;
import java.security.spec.AlgorithmParameterSpec;
import java.util.List;
import java.util.concurrent.Callable;
import javax.crypto.KeyGenerator;

/**
 * Gives AWS's attributes to generators that name no provider. The arguments are the positions of CloudHSM and of
 * BouncyCastle, which is absent for 0, and algorithms. Prints "ALGORITHM: STEP: OUTCOME", where the outcome is "HSM",
 * "software" or an error's message.
 */
public final class Unnamed {

  private static final List<String> SECRET = List.of("AES", "DESede", "HmacSHA256", "GenericSecret");

  /** A generator of either kind. */
  private record Generator(Initialisation initialisation, Callable<Key> generation) {

    String generate(AlgorithmParameterSpec parameters) {
      return outcome(() -> {
        initialisation.apply(parameters);
        return generation.call();
      });
    }
  }

  private interface Initialisation {
    void apply(AlgorithmParameterSpec parameters) throws Exception;
  }

  private Unnamed() {}

  public static void main(String[] args) throws Exception {
    Provider hsm = Security.getProvider(Jca.HSM);
    Security.removeProvider(Jca.HSM);
    Security.insertProviderAt(hsm, Integer.parseInt(args[0]));
    if (!args[1].equals("0")) {
      Class<?> other = Class.forName("org.bouncycastle.jce.provider.BouncyCastleProvider");
      Security.insertProviderAt((Provider) other.getConstructor().newInstance(), Integer.parseInt(args[1]));
    }

    for (String algorithm : List.of(args).subList(2, args.length)) {
      AlgorithmParameterSpec good = parameters(algorithm, new KeyAttributesMap());
      AlgorithmParameterSpec withValue = parameters(algorithm, Jca.map(KeyAttribute.VALUE, new byte[24]));
      AlgorithmParameterSpec longLabel = parameters(algorithm, Jca.map(KeyAttribute.LABEL, "x".repeat(200)));
      AlgorithmParameterSpec otherMap = SECRET.contains(algorithm) ? new KeyPairAttributesMap() : Jca.size(256);

      print(algorithm, "accepted", generator(algorithm).generate(good));
      print(algorithm, "other map", generator(algorithm).generate(otherMap));

      Generator refusedEarly = generator(algorithm);
      print(algorithm, "refused early", refusedEarly.generate(withValue));
      print(algorithm, "refusal ignored", outcome(refusedEarly.generation()));
      print(algorithm, "corrected early", refusedEarly.generate(good));

      Generator refusedLate = generator(algorithm);
      print(algorithm, "refused late", refusedLate.generate(longLabel));
      print(algorithm, "repeated", outcome(refusedLate.generation()));
      print(algorithm, "corrected late", refusedLate.generate(good));
    }
  }

  private static Generator generator(String algorithm) throws Exception {
    if (SECRET.contains(algorithm)) {
      KeyGenerator secrets = KeyGenerator.getInstance(algorithm);
      return new Generator(secrets::init, secrets::generateKey);
    }
    KeyPairGenerator pairs = KeyPairGenerator.getInstance(algorithm);
    return new Generator(pairs::initialize, () -> pairs.generateKeyPair().getPrivate());
  }

  /** Completes the attributes of the secret or private key. */
  private static AlgorithmParameterSpec parameters(String algorithm, KeyAttributesMap own) throws Exception {
    if (SECRET.contains(algorithm)) {
      return Jca.with(own, KeyAttribute.SIZE, 192);
    }
    KeyAttributesMap ofPublic = switch (algorithm) {
      case "RSA", "RSASSA-PSS" -> Jca.map(KeyAttribute.MODULUS_BITS, 2048);
      case "EC" -> Jca.map(KeyAttribute.EC_PARAMS, EcParams.EC_CURVE_PRIME256);
      case "ML-DSA" -> Jca.map(KeyAttribute.MLDSA_ALGORITHM, MldsaAlgorithm.MlDsa44);
      default -> Jca.map(KeyAttribute.EC_PARAMS, EcParams.EC_CURVE_ED25519);
    };
    return new KeyPairAttributesMap(ofPublic, own);
  }

  private static String outcome(Callable<Key> generation) {
    try {
      return generation.call().getClass().getName().startsWith("com.amazonaws.cloudhsm") ? "HSM" : "software";
    } catch (Exception e) {
      return e.getMessage();
    }
  }

  private static void print(String algorithm, String step, String outcome) {
    System.out.println(algorithm + ": " + step + ": " + outcome);
  }
}
