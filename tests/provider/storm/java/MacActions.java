import java.security.AlgorithmParameters;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.Arrays;
import java.util.Map;
import java.util.function.Function;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;

/** MACs, digests and encoded parameters, compared with the JDK's; and random bytes. */
final class MacActions {

  private static final int MAX_DATA = 16_224;

  private MacActions() {}

  static void addTo(Map<String, Task.Action> table) {
    Jca.HMACS.forEach(name -> table.put("Mac." + name, task -> hmac(task, name)));
    table.put("Mac.AESCMAC", MacActions::cmac);
    Jca.HASHES.forEach(name -> table.put("MessageDigest." + name, task -> digest(task, name)));
    table.put("SecureRandom.AES-CTR-DRBG", task -> {
      SecureRandom random = SecureRandom.getInstance("AES-CTR-DRBG", Jca.HSM);
      int length = 16 + task.random().nextInt(200);
      Task.require(!Arrays.equals(random.generateSeed(length), random.generateSeed(length)), "The bytes repeat.");
    });
    addParameters(table, "AES", task -> new IvParameterSpec(task.bytes(16)));
    addParameters(table, "DESede", task -> new IvParameterSpec(task.bytes(8)));
    addParameters(table, "GCM", task -> new GCMParameterSpec(128, task.bytes(12)));
    addParameters(table, "OAEP", task -> Jca.oaep("SHA-1"));
    addParameters(table, "RSASSA-PSS", task -> new PSSParameterSpec(task.random().nextInt(64)));
    addParameters(table, "EC", task -> new ECGenParameterSpec(task.oneIn(2) ? "secp256r1" : "secp384r1"));
  }

  private static void hmac(Task task, String name) throws Exception {
    KeyStock.Secret key = task.pick(task.oneIn(5) ? task.stock().aes : task.stock().generic);
    byte[] data = task.data(MAX_DATA);
    Task.same("the MAC", Jca.mac("SunJCE", name, key.software()).doFinal(data), task.mac(name, task.key(key), data));
  }

  /** The JDK has no CMAC, so this compares two calls: a result that was meant for another thread would differ. */
  private static void cmac(Task task) throws Exception {
    KeyStock.Secret key = task.pick(task.stock().aes);
    byte[] data = task.data(MAX_DATA);
    Task.same("the second MAC", task.mac("AESCMAC", key.own(), data), task.mac("AESCMAC", task.key(key), data));
  }

  private static void digest(Task task, String name) throws Exception {
    byte[] data = task.data(70_000);
    byte[] expected = MessageDigest.getInstance(name, "SUN").digest(data);
    Task.same("the digest", expected, MessageDigest.getInstance(name, Jca.HSM).digest(data));
  }

  private static void addParameters(
      Map<String, Task.Action> table, String name, Function<Task, AlgorithmParameterSpec> newSpec) {
    table.put("AlgorithmParameters." + name, task -> {
      AlgorithmParameterSpec spec = newSpec.apply(task);
      AlgorithmParameters own = AlgorithmParameters.getInstance(name, Jca.HSM);
      own.init(spec);
      AlgorithmParameters jdk = AlgorithmParameters.getInstance(name);
      jdk.init(spec);
      Task.same("the encoding", jdk.getEncoded(), own.getEncoded());
    });
  }
}
