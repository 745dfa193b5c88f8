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

/** Prints what programs do in drills. */
public final class Drills {
  private Drills() {}

  public static void main(String[] arguments) throws Exception {
    try (TemporaryHsm hsm = new TemporaryHsm()) {
      Drill.Program sign = signer(true);
      for (Drill drill : Drill.values()) {
        show(hsm, drill, sign);
      }
      show(hsm, Drill.REFUSE_LOGIN, CloudHsmProvider::new);
      show(hsm, Drill.LOSE_HSM, () -> Integer.parseInt("zwölf\n"));
      AtomicInteger calls = new AtomicInteger();
      show(
          hsm,
          Drill.LOSE_HSM,
          () -> {
            if (calls.incrementAndGet() == 2) {
              throw new AssertionError("the test's own");
            }
          });
      sign.call();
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

  private static Drill.Program signer(boolean token) throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance("GenericSecret", "CloudHSM");
    generator.init(
        new KeyAttributesMapBuilder()
            .put(KeyAttribute.LABEL, "mac")
            .put(KeyAttribute.SIZE, 256)
            .put(KeyAttribute.TOKEN, token)
            .build());
    SecretKey key = generator.generateKey();
    return () -> {
      Mac mac = Mac.getInstance("HmacSHA256", "CloudHSM");
      mac.init(key);
      mac.doFinal(new byte[1]);
    };
  }
}
