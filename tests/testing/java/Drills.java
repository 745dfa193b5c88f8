import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder;
import io.hsmbridge.testing.Drill;
import io.hsmbridge.testing.Outcome;
import io.hsmbridge.testing.TemporaryHsm;
import java.util.concurrent.atomic.AtomicInteger;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;
import javax.crypto.SecretKey;

/** Prints the outcomes of drills, and the exceptions that faults cause. */
public final class Drills {
  private Drills() {}

  public static void main(String[] arguments) throws Exception {
    try (TemporaryHsm hsm = new TemporaryHsm("--hsms=1", "--as-aws=false", "--fail-on=never")) {
      Drill.Program sign = signer();
      for (Drill drill : Drill.values()) {
        show(hsm, drill, sign);
      }
      show(hsm, Drill.REFUSE_LOGIN, CloudHsmProvider::new);
      show(hsm, Drill.LOSE_HSM, () -> Integer.parseInt("zwölf\n"));

      AtomicInteger calls = new AtomicInteger();
      Drill.Program failing =
          () -> {
            if (calls.incrementAndGet() == 2) {
              throw new AssertionError("the test's own");
            }
          };
      show(hsm, Drill.LOSE_HSM, failing);

      for (String options : new String[] {
          "--busy", "--full", "--unreachable", "--fail sign --times 1", "--fail singing", "--clear"}) {
        try {
          hsm.fault(options.split(" "));
          (options.equals("--full") ? signer() : sign).call();
          System.out.println("done");
        } catch (RuntimeException e) {
          System.out.println(e.getClass().getSimpleName() + ": " + e.getMessage());
        }
      }
    }
  }

  private static void show(TemporaryHsm hsm, Drill drill, Drill.Program program) {
    try {
      Outcome o = hsm.drill(drill, program);
      System.out.printf(
          "%d/%d %s %s %d %s %s%n",
          o.succeeded(),
          o.calls(),
          o.survived(),
          o.recovered(),
          o.logins(),
          o.errors().stream().map(each -> each.getClass().getSimpleName()).distinct().toList(),
          o);
    } catch (AssertionError e) {
      System.out.println(e.getMessage());
    }
  }

  private static Drill.Program signer() throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance("GenericSecret", "CloudHSM");
    generator.init(
        new KeyAttributesMapBuilder()
            .put(KeyAttribute.LABEL, "mac")
            .put(KeyAttribute.SIZE, 256)
            .put(KeyAttribute.TOKEN, true)
            .build());
    SecretKey key = generator.generateKey();
    return () -> {
      Mac mac = Mac.getInstance("HmacSHA256", "CloudHSM");
      mac.init(key);
      mac.doFinal(new byte[1]);
    };
  }
}
