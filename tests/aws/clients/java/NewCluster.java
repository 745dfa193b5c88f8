import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.Signature;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import software.amazon.awssdk.services.cloudhsmv2.CloudHsmV2Client;
import software.amazon.awssdk.services.cloudhsmv2.model.Cluster;
import software.amazon.awssdk.services.cloudhsmv2.model.ClusterState;
import software.amazon.awssdk.services.cloudhsmv2.model.HsmState;

/** Creates a cluster with the Java SDK and the commands of AWS's guide, and signs with a key in it. */
final class NewCluster {
  private final CloudHsmV2Client client = CloudHsmV2Client.create();
  private final Path folder;
  private final String identifier;

  NewCluster(Path folder) {
    this.folder = folder;
    String[] subnets = {"subnet-11111111", "subnet-22222222"};
    identifier =
        client
            .createCluster(c -> c.hsmType("hsm2m.medium").mode("NON_FIPS").subnetIds(subnets))
            .cluster()
            .clusterId();
  }

  /** Returns the cluster's identifier, a public key and a signature of {@code message} by the private one. */
  String sign(String message) throws Exception {
    await(cluster -> cluster.state() == ClusterState.UNINITIALIZED);
    client.createHsm(h -> h.clusterId(identifier).availabilityZone(System.getenv("AWS_REGION") + "a"));
    Cluster uninitialized = await(cluster -> cluster.hsms().get(0).state() == HsmState.ACTIVE);
    Files.writeString(folder.resolve("cluster.csr"), uninitialized.certificates().clusterCsr());
    run("openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=customer -keyout customerCA.key -out customerCA.crt");
    run("openssl x509 -req -in cluster.csr -CA customerCA.crt -CAkey customerCA.key -CAcreateserial -out cluster.crt");
    String signed = Files.readString(folder.resolve("cluster.crt"));
    String anchor = Files.readString(folder.resolve("customerCA.crt"));
    client.initializeCluster(i -> i.clusterId(identifier).signedCert(signed).trustAnchor(anchor));
    await(cluster -> cluster.state() == ClusterState.INITIALIZED);
    run("hsmbridge cluster activate --cluster-id " + identifier);
    run("hsmbridge user create --username alice --role crypto-user --cluster-id " + identifier);
    Cluster active = await(cluster -> cluster.state() == ClusterState.ACTIVE);
    return identifier + " " + signature(active.hsms().get(0).eniIp(), message);
  }

  private String signature(String address, String message) throws Exception {
    CloudHsmCluster cluster =
        CloudHsmCluster.builder()
            .withHsmCAFilePath(folder.resolve("customerCA.crt").toString())
            .withServer(CloudHsmServer.builder().withHostIP(address).build())
            .withClusterUniqueIdentifier(identifier)
            .build();
    Provider provider = new CloudHsmProvider(CloudHsmProviderConfig.builder().withCluster(cluster).build());
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", provider);
    generator.initialize(256);
    KeyPair pair = generator.generateKeyPair();
    Signature signature = Signature.getInstance("SHA256withECDSA", provider);
    signature.initSign(pair.getPrivate());
    signature.update(message.getBytes());
    Base64.Encoder encoder = Base64.getEncoder();
    return encoder.encodeToString(pair.getPublic().getEncoded()) + " " + encoder.encodeToString(signature.sign());
  }

  private Cluster await(Predicate<Cluster> ready) throws InterruptedException {
    Map<String, List<String>> filters = Map.of("clusterIds", List.of(identifier));
    Cluster cluster = client.describeClusters(d -> d.filters(filters)).clusters().get(0);
    while (!ready.test(cluster)) {
      Thread.sleep(100);
      cluster = client.describeClusters(d -> d.filters(filters)).clusters().get(0);
    }
    return cluster;
  }

  private void run(String command) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command.split(" ")).directory(folder.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes());
    if (process.waitFor() != 0) {
      throw new IOException(command + ": " + output);
    }
  }
}
