import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import java.security.InvalidKeyException;
import java.security.KeyPair;
import java.security.Provider;
import java.util.Map;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.ShortBufferException;
import javax.crypto.spec.GCMParameterSpec;

/** Starts operations and drops them unfinished; the keys that were imported for them must go with the objects. */
final class Abandoned {

  private static final byte[] DATA = new byte[40];

  private Abandoned() {}

  static void addTo(Map<String, Task.Action> table) {
    table.put("abandoned cipher with a software key", task -> {
      Cipher cipher = Jca.cipher("AES/CBC/PKCS5Padding", Cipher.ENCRYPT_MODE, softwareAes(task), null);
      cipher.update(DATA);
      if (task.oneIn(2)) {
        cipher.init(Cipher.DECRYPT_MODE, softwareAes(task), cipher.getParameters());
        cipher.update(DATA);
      }
    });
    table.put("abandoned cipher with a key of the HSM", task -> {
      Cipher cipher = Jca.cipher(Jca.GCM, Cipher.ENCRYPT_MODE, task.pick(task.stock().aes).own(), null);
      cipher.updateAAD(DATA);
      cipher.update(DATA);
    });

    table.put("abandoned signature", task -> {
      KeyPair pair = task.pick(task.stock().ec).software();
      Jca.signature(Jca.HSM, "SHA256withECDSA", task.oneIn(2) ? pair.getPublic() : pair.getPrivate(), null)
          .update(DATA);
    });
    table.put("abandoned MAC", task -> Jca.mac(Jca.HSM, "HmacSHA256", softwareAes(task)).update(DATA));
    table.put("abandoned agreement", task -> Jca.agreement("ECDHwithX963SHA256KDF",
        task.stock().ec.get(0).own().getPrivate(), Jca.size(256), task.stock().ec.get(1).software().getPublic()));
    table.put("abandoned unwrapping", task -> Jca.cipher(
        "RSA/ECB/OAEPPadding", Cipher.UNWRAP_MODE, task.pick(task.stock().rsa).software().getPrivate(), null));

    table.put("abandoned after a refusal", task -> {
      Cipher gcm = Jca.cipher(Jca.GCM, Cipher.DECRYPT_MODE, softwareAes(task), new GCMParameterSpec(128, new byte[12]));
      Task.refused(AEADBadTagException.class, "tag", () -> gcm.doFinal(DATA));
      Cipher ecb = Jca.cipher("AES/ECB/NoPadding", Cipher.ENCRYPT_MODE, softwareAes(task), null);
      Task.refused(ShortBufferException.class, "room", () -> ecb.doFinal(DATA, 0, 32, new byte[8], 0));
    });
    table.put("abandoned provider", task -> dropProvider());
  }

  private static SecretKey softwareAes(Task task) {
    return task.pick(task.stock().aes).software();
  }

  /** The provider of a cluster has its own session, which ends with its keys when nothing refers to it any more. */
  private static void dropProvider() throws Exception {
    CloudHsmCluster cluster = CloudHsmCluster.builder().withClusterUniqueIdentifier("abandoned").build();
    Provider other = new CloudHsmProvider(CloudHsmProviderConfig.builder().withCluster(cluster).build());
    SecretKey key = KeyGenerator.getInstance("AES", other).generateKey();
    Cipher cipher = Cipher.getInstance("AES/ECB/PKCS5Padding", other);
    cipher.init(Cipher.ENCRYPT_MODE, key);
    cipher.update(DATA);
    Task.refused(InvalidKeyException.class, "another provider",
        () -> Jca.cipher(Jca.GCM, Cipher.ENCRYPT_MODE, key, null));
  }
}
