import com.amazonaws.cloudhsm.jce.provider.AesCmacKdfFixedInputData;
import com.amazonaws.cloudhsm.jce.provider.AesCmacKdfParameterSpec;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.spec.EcdhWithX963KdfParamSpec;
import com.amazonaws.cloudhsm.jce.provider.spec.HkdfParameterSpec;
import com.amazonaws.cloudhsm.jce.provider.spec.HmacKdfFixedInputData;
import com.amazonaws.cloudhsm.jce.provider.spec.HmacKdfParameterSpec;
import java.security.spec.KeySpec;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;

/**
 * Derives each key twice from the same random input, and compares: a result that was meant for another thread would
 * differ. Other tests compare the KDFs with other implementations.
 */
final class DerivationActions {

  private DerivationActions() {}

  static void addTo(Map<String, Task.Action> table) {
    table.put("KeyAgreement.ECDH", task -> agree(task, "ECDH", null));
    for (String hash : Jca.HASHES) {
      String name = "ECDHwithX963" + hash.replace("-", "") + "KDF";
      table.put("KeyAgreement." + name,
          task -> agree(task, name, new EcdhWithX963KdfParamSpec(task.data(200), Jca.size(256))));
    }
    table.put("HKDF", task -> derive(task, "GenericSecret", new HkdfParameterSpec(task.pick(Jca.HASHES),
        task.data(100), task.data(100), anySize(task), task.key(task.pick(task.stock().generic)))));
    table.put("HMAC KDF", task -> derive(task, "GenericSecret", new HmacKdfParameterSpec(anySize(task),
        task.pick(Jca.HASHES), new HmacKdfFixedInputData(task.oneIn(2) ? 16 : 32, task.data(100), task.data(100), 32),
        task.key(task.pick(task.stock().generic)))));
    table.put("AES-CMAC KDF for AES", task -> cmacKdf(task, "AES", Jca.size(128)));
    table.put("AES-CMAC KDF for DESede", task -> cmacKdf(task, "DESede", Jca.size(192)));
    table.put("AES-CMAC KDF for GenericSecret", task -> cmacKdf(task, "GenericSecret", anySize(task)));
  }

  private static KeyAttributesMap anySize(Task task) throws Exception {
    return Jca.size(8 + 8 * task.random().nextInt(100));
  }

  private static void agree(Task task, String name, EcdhWithX963KdfParamSpec spec) throws Exception {
    int curve = 2 * task.random().nextInt(task.stock().ec.size() / 2);
    KeyStock.Pair one = task.stock().ec.get(curve);
    KeyStock.Pair other = task.stock().ec.get(curve + 1);
    String algorithm = spec == null ? "GenericSecret" : "AES";
    compare(task, Jca.agreement(name, one.own().getPrivate(), spec, task.publicKey(other)).generateSecret(algorithm),
        Jca.agreement(name, other.own().getPrivate(), spec, task.publicKey(one)).generateSecret(algorithm));
  }

  private static void cmacKdf(Task task, String algorithm, KeyAttributesMap size) throws Exception {
    int counterBits = 8 + 8 * task.random().nextInt(4);
    AesCmacKdfFixedInputData input = new AesCmacKdfFixedInputData(counterBits, task.data(100), task.data(100));
    derive(task, algorithm, new AesCmacKdfParameterSpec(size, input, task.key(task.pick(task.stock().aes))));
  }

  private static void derive(Task task, String algorithm, KeySpec spec) throws Exception {
    compare(task, Jca.secretFactory(algorithm).generateSecret(spec), Jca.secretFactory(algorithm).generateSecret(spec));
  }

  private static void compare(Task task, SecretKey one, SecretKey other) throws Exception {
    Cipher wrapper = Jca.cipher("AESWrap/ECB/ZeroPadding", Cipher.WRAP_MODE, task.stock().aes.get(0).own(), null);
    Task.require(!one.equals(other), "Two derivations return the same handle.");
    Task.same("the second key", wrapper.wrap(one), wrapper.wrap(other));
    one.destroy();
    other.destroy();
  }
}
