import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmServer;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Signature;

/** Asks for an algorithm that AWS lacks; with an argument, through a provider that has this address. */
public class Findings {
  public static void main(String[] arguments) throws Exception {
    Provider provider = arguments.length == 0 ? new CloudHsmProvider() : at(arguments[0]);
    try {
      System.out.println(Signature.getInstance("NONEwithECDSAinP1363Format", provider).getAlgorithm());
    } catch (NoSuchAlgorithmException e) {
      System.out.println(e);
    }
  }

  private static Provider at(String address) throws Exception {
    CloudHsmServer server = CloudHsmServer.builder().withHostIP(address).build();
    CloudHsmCluster cluster = CloudHsmCluster.builder().withServer(server).build();
    return new CloudHsmProvider(CloudHsmProviderConfig.builder().withCluster(cluster).build());
  }
}
