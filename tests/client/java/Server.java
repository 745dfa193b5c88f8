import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.nio.ByteBuffer;
import java.security.AuthProvider;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.Security;
import java.security.Signature;
import java.util.ServiceLoader;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.crypto.KeyGenerator;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.PasswordCallback;

/** A program whose JDK creates the provider. Prints the outcome of each step that its arguments name. */
public class Server {

  /** A program's own service, which creates a provider. */
  public static class Plugin implements Runnable {

    public Plugin() throws Exception {
      new CloudHsmProvider();
    }

    @Override
    public void run() {}
  }

  /** Another provider, which needs an algorithm that nobody has while the JDK loads it. */
  public static class Neighbour extends Provider {

    public Neighbour() {
      super("Neighbour", "1", "");
      try {
        Signature.getInstance("Unknown");
      } catch (java.security.NoSuchAlgorithmException e) {
        put("probed", "true");
      }
    }
  }

  /** A team's own provider, which uses the HSM in its constructor. */
  public static class Wrapper extends Provider {

    public Wrapper() throws Exception {
      super("Wrapper", "1", "");
      KeyStore.getInstance("CloudHSM", new CloudHsmProvider());
    }
  }

  /** Answers with the login in CLOUDHSM_PIN. */
  public static class Handler implements CallbackHandler {

    @Override
    public void handle(Callback[] callbacks) {
      ((PasswordCallback) callbacks[0]).setPassword(System.getenv("CLOUDHSM_PIN").toCharArray());
    }
  }

  public static void main(String[] steps) {
    for (String step : steps) {
      System.out.println(step + ": " + outcome(() -> run(step)));
    }
  }

  private static Object outcome(Callable<Object> step) {
    try {
      return step.call();
    } catch (Throwable e) {
      String cause = e.getCause() == null ? "" : " <- " + e.getCause();
      return (e + cause).replace('\n', ' ');
    }
  }

  private static Object run(String step) throws Exception {
    switch (step) {
      case "tls":
        SSLEngine engine = SSLContext.getDefault().createSSLEngine();
        engine.setUseClientMode(true);
        return engine.wrap(ByteBuffer.allocate(0), ByteBuffer.allocate(1 << 16)).getStatus();
      case "software":
        MessageDigest.getInstance("SHA-256").digest();
        new SecureRandom().nextInt();
        return "OK";
      case "keystore":
        KeyStore store = KeyStore.getInstance("CLOUDHSM");
        store.load(null, null);
        return store.containsAlias("missing");
      case "generate":
        KeyGenerator keys = KeyGenerator.getInstance("AES", "CloudHSM");
        keys.init(256);
        return keys.generateKey().getAlgorithm();
      case "p1363":
        return Signature.getInstance("SHA256withECDSAinP1363Format", "CloudHSM").getProvider().getName();
      case "own-key":
        KeyPairGenerator pairs = KeyPairGenerator.getInstance("RSA", new CloudHsmProvider());
        pairs.initialize(2048);
        KeyPair pair = pairs.generateKeyPair();
        Signature signature = Signature.getInstance("SHA256withRSA");
        signature.initSign(pair.getPrivate());
        signature.sign();
        return signature.getProvider().getName();
      case "login":
        ((AuthProvider) Security.getProvider("CloudHSM")).login(null, new Handler());
        return "OK";
      case "default-handler":
        Security.setProperty("auth.login.defaultCallbackHandler", System.getenv("HANDLER"));
        ((AuthProvider) Security.getProvider("CloudHSM")).login(null, null);
        return "OK";
      case "set-login":
        String[] login = System.getenv("CLOUDHSM_PIN").split(":");
        System.setProperty("HSM_USER", login[0]);
        System.setProperty("HSM_PASSWORD", login[1]);
        return "OK";
      case "clear-login":
        System.clearProperty("HSM_PASSWORD");
        return "OK";
      case "new":
        return new CloudHsmProvider().getName();
      case "plugin":
        return ServiceLoader.load(Runnable.class).findFirst().isPresent();
      case "services":
        return ServiceLoader.load(Provider.class).stream().anyMatch(each -> each.get().getName().equals("CloudHSM"));
      case "providers":
        return Stream.of(Security.getProviders())
            .map(Provider::getName)
            .filter(name -> name.matches("CloudHSM|Neighbour|Wrapper"))
            .collect(Collectors.joining(" "));
      default:
        throw new IllegalArgumentException(step);
    }
  }
}
