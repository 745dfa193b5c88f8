import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.hsmbridge.junit.CloudHsmTest;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.testing.Drill;
import io.hsmbridge.testing.TestHsm;
import java.security.AuthProvider;
import java.security.Key;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import javax.crypto.SecretKey;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** The refusal of a key says what has ended it. */
@CloudHsmTest(hsms = 3)
class EndedKeys {
  private static final String ROLLBACK = "rollback = false";
  private static final List<Key> KEPT = new ArrayList<>();
  private static final List<Key> DESTROYED = new ArrayList<>();

  @BeforeEach
  void start() throws Exception {
    Program.start();
  }

  private static void assertEnded(Key key, String cause) {
    Executable use = () -> App.use(key);
    String message = assertThrows(Exception.class, use).getMessage();
    assertTrue(message.contains(cause), message);
    assertEquals(cause.equals(ROLLBACK), message.contains(ROLLBACK), message);
  }

  private static Key destroyed(boolean isPersistent) throws Exception {
    Key key = App.create("destroyed", isPersistent);
    // The object on which destroy() is called refuses its use by itself, without asking the HSM.
    ((SecretKey) App.keys().getKey("destroyed", null)).destroy();
    return key;
  }

  @RepeatedTest(2)
  void byTheRollbackOrAnEarlierTest(RepetitionInfo repetition) throws Exception {
    if (repetition.getCurrentRepetition() == 1) {
      KEPT.addAll(List.of(App.create("persistent", true), App.create("session", false)));
      DESTROYED.addAll(List.of(destroyed(true), destroyed(false)));
    } else {
      KEPT.forEach(key -> assertEnded(key, ROLLBACK));
      DESTROYED.forEach(key -> assertEnded(key, "it was destroyed"));
    }
  }

  @Test
  void byTheTest() throws Exception {
    assertEnded(destroyed(true), "it was destroyed");
    assertEnded(destroyed(false), "it was destroyed");
  }

  @Test
  void byADrill(TestHsm hsm) {
    for (Drill drill : List.of(Drill.LOSE_HSM, Drill.REPLACE_HSM, Drill.RESTART)) {
      Key key = App.create("cached", false);

      String sentence = hsm.drill(drill, () -> App.use(key)).toString();

      assertTrue(sentence.contains("the drill has ended it"), sentence);
      assertFalse(sentence.contains(ROLLBACK), sentence);
      assertEnded(key, "the drill has ended it");
    }
  }

  @Test
  void byADrillBetweenTwoUses(TestHsm hsm) {
    Key key = App.create("cached", false);

    hsm.drill(Drill.LOSE_HSM, () -> App.create("other", false));

    assertEnded(key, "the drill has ended it");
  }

  @Test
  void byAFault(TestHsm hsm) {
    Key key = App.create("cached", false);

    hsm.fault("--unreachable", "--hsm", String.valueOf(((HsmKey) key).handle() >>> Integer.SIZE));
    assertThrows(Exception.class, () -> App.use(key));
    hsm.fault("--clear");

    assertEnded(key, "its HSM was lost");
  }

  @Test
  void byAReset(TestHsm hsm) {
    Key session = App.create("session", false);
    Key persistent = App.create("persistent", true);

    hsm.reset();

    assertEnded(session, "the test has reset the HSM");
    assertEnded(persistent, "it was destroyed");
  }

  @Test
  void byALogout() throws Exception {
    Key key = App.create("cached", false);

    ((AuthProvider) Security.getProvider("CloudHSM")).logout();
    Program.start();

    assertEnded(key, "its session ended");
  }
}
