import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import io.hsmbridge.testing.TemporaryHsm;
import java.security.KeyStore;
import java.security.Provider;
import java.security.Security;

/** Checks the providers and properties before, during and after a temporary HSM. */
public final class Restore {
  private static final CloudHsmProviderConfig PAYMENTS =
      CloudHsmProviderConfig.builder()
          .withCluster(CloudHsmCluster.builder().withClusterUniqueIdentifier("payments").build())
          .build();

  private Restore() {}

  private static final class Other extends Provider {
    private static final long serialVersionUID = 1L;

    Other() {
      super("CloudHSM", "1", "the application's own");
    }
  }

  public static void main(String[] arguments) throws Exception {
    Provider other = new Other();
    Security.insertProviderAt(other, 2);
    System.setProperty("HSM_USER", "carol");

    for (int turn = 0; turn < 2; turn++) {
      try (TemporaryHsm hsm = new TemporaryHsm()) {
        require(Security.getProvider("CloudHSM") == hsm.provider());
        require(System.getProperty("HSM_USER").equals(hsm.user()));
        KeyStore keys = KeyStore.getInstance("CloudHSM", new CloudHsmProvider());
        keys.load(null, null);
        require(keys.size() == 0);
        Provider payments = new CloudHsmProvider(PAYMENTS);
        KeyStore.getInstance("CloudHSM", payments).load(null, null);

        try {
          new TemporaryHsm().close();
        } catch (IllegalStateException e) {
          System.out.println(e.getMessage());
        }
      }

      require(Security.getProviders()[1] == other);
      require(System.getProperty("HSM_USER").equals("carol"));
      require(System.getProperty("HSM_PASSWORD") == null);
    }
  }

  private static void require(boolean condition) {
    if (!condition) {
      throw new AssertionError();
    }
  }
}
