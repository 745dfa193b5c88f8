package io.hsmbridge.locate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.hsmbridge.locate.TlsRemedy.Cause;
import io.hsmbridge.socket.Endpoint;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class TlsRemedyTest {

  private static final Endpoint STOPPED =
      timeout -> {
        throw new ConnectException();
      };
  private static final Endpoint HANGS_UP =
      timeout -> {
        throw new EOFException();
      };

  @Test
  void stoppedServersGiveNoAnswer() {
    assertEquals(Cause.NO_ANSWER, causeWith(STOPPED, STOPPED));
  }

  @Test
  void anyServerThatHangsUpMayHaveRefusedTheClient() {
    assertEquals(Cause.CLIENT_REFUSED, causeWith(HANGS_UP, STOPPED));
    assertEquals(Cause.CLIENT_REFUSED, causeWith(STOPPED, HANGS_UP));
  }

  private static Cause causeWith(Endpoint... servers) {
    Failover failover = new Failover(List.of(servers), failure -> "");
    return Cause.of(assertThrows(IOException.class, () -> failover.connect(Duration.ZERO)));
  }
}
