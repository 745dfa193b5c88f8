import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmServer;
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import java.security.Key;
import java.security.PrivateKey;
import javax.crypto.Cipher;

/**
 * Copies keys from one cluster to another, wrapped by an AES key that both have, with their labels and attributes.
 *
 * <p>SOURCE_CLUSTER and SOURCE_ADDRESS, and the same with DESTINATION, name the clusters; HSM_USER and HSM_PASSWORD log in
 * to both. JCE does not expose a key's ID or its shares: for these, see keys_to_clone.py.
 */
public final class KeysToClone {
  private static final KeyAttribute[] FLAGS = {
    KeyAttribute.TOKEN, KeyAttribute.PRIVATE, KeyAttribute.EXTRACTABLE, KeyAttribute.ENCRYPT, KeyAttribute.DECRYPT,
    KeyAttribute.SIGN, KeyAttribute.VERIFY, KeyAttribute.WRAP, KeyAttribute.UNWRAP, KeyAttribute.DERIVE,
    KeyAttribute.WRAP_WITH_TRUSTED
  };

  private KeysToClone() {}

  /** Arguments: the label of the wrapping key, and those of secret or private keys to copy. */
  public static void main(String[] args) throws Exception {
    CloudHsmProvider source = connect("SOURCE");
    CloudHsmProvider destination = connect("DESTINATION");
    KeyStoreWithAttributes here = keysOf(source);
    KeyStoreWithAttributes there = keysOf(destination);
    Cipher wrapping = Cipher.getInstance("AESWrap/ECB/ZeroPadding", source);
    wrapping.init(Cipher.WRAP_MODE, here.getKey(args[0], null));
    for (int i = 1; i < args.length; i++) {
      Key key = here.getKey(args[i], null);
      boolean isPrivate = key instanceof PrivateKey;
      ObjectClassType kind = isPrivate ? ObjectClassType.PRIVATE_KEY : ObjectClassType.SECRET_KEY;
      Cipher unwrapping = Cipher.getInstance("AESWrap/ECB/ZeroPadding", destination);
      unwrapping.init(Cipher.UNWRAP_MODE, there.getKey(args[0], null), attributes(here, args[i], kind));
      unwrapping.unwrap(wrapping.wrap(key), key.getAlgorithm(), isPrivate ? Cipher.PRIVATE_KEY : Cipher.SECRET_KEY);
      System.out.println(args[i] + ": copied");
    }
  }

  private static CloudHsmProvider connect(String prefix) throws Exception {
    CloudHsmServer server = CloudHsmServer.builder().withHostIP(System.getenv(prefix + "_ADDRESS")).build();
    CloudHsmCluster cluster =
        CloudHsmCluster.builder()
            .withClusterUniqueIdentifier(System.getenv(prefix + "_CLUSTER"))
            .withHsmCAFilePath("/opt/cloudhsm/etc/customerCA.crt")
            .withServer(server)
            .build();
    return new CloudHsmProvider(CloudHsmProviderConfig.builder().withCluster(cluster).build());
  }

  private static KeyStoreWithAttributes keysOf(CloudHsmProvider provider) throws Exception {
    KeyStoreWithAttributes store =
        KeyStoreWithAttributes.getInstance(CloudHsmProvider.CLOUDHSM_KEYSTORE_TYPE, provider);
    store.load(null, null);
    return store;
  }

  /** JCE does not read attributes, but it finds keys by them. */
  private static KeyAttributesMap attributes(KeyStoreWithAttributes store, String label, ObjectClassType kind)
      throws Exception {
    KeyAttributesMap found = new KeyAttributesMap();
    found.put(KeyAttribute.LABEL, label);
    for (KeyAttribute flag : FLAGS) {
      for (boolean value : new boolean[] {true, false}) {
        KeyAttributesMap wanted = new KeyAttributesMap();
        wanted.put(KeyAttribute.LABEL, label);
        wanted.put(KeyAttribute.OBJECT_CLASS, kind);
        wanted.put(flag, value);
        if (store.getKey(wanted) != null) {
          found.put(flag, value);
        }
      }
    }
    return found;
  }
}
