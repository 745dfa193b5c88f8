package io.hsmbridge.locate;

import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmServer;
import com.amazonaws.cloudhsm.jce.provider.OptionalParameters;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.KeyStore;
import javax.crypto.KeyGenerator;

/** Uses a provider whose configuration names another HSM than the host's. */
public final class Hosted {
  public static void main(String[] args) throws Exception {
    attempt(true);
    attempt(false);
  }

  private static void attempt(boolean unchecked) throws Exception {
    CloudHsmServer server = CloudHsmServer.builder().withHostIP("192.0.2.1").build();
    CloudHsmCluster cluster = CloudHsmCluster.builder().withClusterUniqueIdentifier("blue")
        .withServer(server).withHsmCAFilePath("/nowhere")
        .withOptions(OptionalParameters.KEY_AVAILABILITY_CHECK, unchecked).build();
    CloudHsmProvider provider =
        new CloudHsmProvider(CloudHsmProviderConfig.builder().withCluster(cluster).build());

    KeyAttributesMap kept = new KeyAttributesMap();
    kept.put(KeyAttribute.TOKEN, true);
    kept.put(KeyAttribute.LABEL, "kept");
    kept.put(KeyAttribute.SIZE, 256);
    KeyGenerator generator = KeyGenerator.getInstance("AES", provider);
    generator.init(kept);
    try {
      System.out.println(provider.getName() + " " + generator.generateKey().getAlgorithm());
    } catch (RuntimeException e) {
      System.out.println(e.getMessage());
    }

    KeyStore keys = KeyStore.getInstance("CloudHSM", provider);
    keys.load(null, null);
    try {
      System.out.println(keys.getKey("kept", null).getAlgorithm());
    } catch (InternalException e) {
      System.out.println(e.getMessage());
    }
  }
}
