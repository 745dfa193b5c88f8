import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmServer;
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.Signature;
import javax.crypto.KeyAgreement;
import javax.crypto.KeyGenerator;

/** Makes a provider, and prints the outcome of each step that its arguments name. -Dport names its own server. */
public class App {

  public static void main(String[] steps) throws Exception {
    Provider provider = System.getProperty("port") == null ? new CloudHsmProvider() : new CloudHsmProvider(own());
    for (String step : steps) {
      try {
        System.out.println(run(step, provider));
      } catch (Exception e) {
        System.out.println("refused: " + e.getMessage());
      }
    }
  }

  private static CloudHsmProviderConfig own() {
    int port = Integer.getInteger("port");
    CloudHsmServer server = CloudHsmServer.builder().withHostIP("127.0.0.1").withPort(port).build();
    CloudHsmCluster cluster = CloudHsmCluster.builder().withClusterUniqueIdentifier("own").withServer(server).build();
    return CloudHsmProviderConfig.builder().withCluster(cluster).build();
  }

  private static String run(String step, Provider provider) throws Exception {
    switch (step) {
      case "clear":
        KeyGenerator keys = KeyGenerator.getInstance("AES", provider);
        keys.init(256);
        return keys.generateKey().getEncoded() == null ? "null" : "bytes";
      case "ecdh":
        KeyAgreement agreement = KeyAgreement.getInstance("ECDH", provider);
        agreement.init(pair(provider).getPrivate());
        agreement.doPhase(pair(provider).getPublic(), true);
        return agreement.generateSecret().length + " bytes";
      case "wait":
        System.out.println("waiting");
        return "read " + System.in.read();
      default:
        Signature signature = Signature.getInstance(step + "withECDSA", provider);
        signature.initSign(pair(provider).getPrivate());
        signature.sign();
        return "signed";
    }
  }

  private static KeyPair pair(Provider provider) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", provider);
    generator.initialize(new KeyPairAttributesMapBuilder()
        .withPublic(KeyAttribute.EC_PARAMS, EcParams.EC_CURVE_PRIME256)
        .withPrivate(KeyAttribute.DERIVE, true)
        .build());
    return generator.generateKeyPair();
  }
}
