import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmServer;
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import java.security.AuthProvider;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.Security;
import java.security.Signature;
import javax.crypto.KeyAgreement;
import javax.crypto.KeyGenerator;
import javax.security.auth.callback.PasswordCallback;

/** The ways in which existing applications start. */
public final class Program {

  static final String PIN = "orders:test-password";

  private static Provider kept;

  private Program() {}

  /** Registers a provider unless there is one, and logs in, as AWS's samples do. */
  public static void start() throws Exception {
    start(PIN);
  }

  static void start(String pin) throws Exception {
    if (Security.getProvider("CloudHSM") == null) {
      Security.addProvider(new CloudHsmProvider());
    }
    login(Security.getProvider("CloudHSM"), pin);
  }

  /** Always creates a provider, and insists on its place. */
  static Provider startAt(int position) throws Exception {
    Provider provider = new CloudHsmProvider();
    if (Security.insertProviderAt(provider, position) < 0) {
      throw new IllegalStateException("The name is taken");
    }
    return provider;
  }

  static void login(Provider provider, String pin) throws Exception {
    ((AuthProvider) provider)
        .login(null, callbacks -> ((PasswordCallback) callbacks[0]).setPassword(pin.toCharArray()));
  }

  static Provider connect(String host, int port, Object caFile) throws Exception {
    var server = CloudHsmServer.builder().withHostIP(host).withPort(port).build();
    var cluster =
        CloudHsmCluster.builder()
            .withClusterUniqueIdentifier("cluster-abcdefghijk")
            .withHsmCAFilePath(caFile.toString())
            .withServer(server);
    return new CloudHsmProvider(CloudHsmProviderConfig.builder().withCluster(cluster.build()).build());
  }

  /** Returns the provider of a static field; it needs system credentials. */
  static Provider kept() throws Exception {
    if (kept == null) {
      kept = new CloudHsmProvider();
    }
    return kept;
  }

  static void generate(String algorithm, Provider provider) throws Exception {
    KeyGenerator.getInstance(algorithm, provider).generateKey();
  }

  /** Would fail in production, and hides it: ecdsa-p1363. */
  public static void swallowRefusal() {
    swallowRefusal(Security.getProvider("CloudHSM"));
  }

  static void swallowRefusal(Provider provider) {
    try {
      Signature.getInstance("SHA256withECDSAinP1363Format", provider);
    } catch (GeneralSecurityException e) {
      System.out.println("The program has logged an error");
    }
  }

  /** Needs --enable-ecdh-without-kdf. */
  static int agree() throws Exception {
    return agreement().generateSecret().length;
  }

  /** Returns ECDH without a KDF, before its last step. */
  static KeyAgreement agreement() throws Exception {
    var keys = KeyPairGenerator.getInstance("EC", "CloudHSM");
    keys.initialize(
        new KeyPairAttributesMapBuilder()
            .withPublic(KeyAttribute.EC_PARAMS, EcParams.EC_CURVE_PRIME256)
            .withPrivate(KeyAttribute.DERIVE, true)
            .build());
    var agreement = KeyAgreement.getInstance("ECDH", "CloudHSM");
    agreement.init(keys.generateKeyPair().getPrivate());
    agreement.doPhase(keys.generateKeyPair().getPublic(), true);
    return agreement;
  }
}
