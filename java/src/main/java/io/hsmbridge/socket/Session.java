package io.hsmbridge.socket;

import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.MessageReader;
import io.hsmbridge.engine.Method;
import io.hsmbridge.engine.RefusalTexts;
import io.hsmbridge.engine.Release;
import io.hsmbridge.engine.ReturnCodes;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A session of the daemon, which several links can join; its token is a secret. */
final class Session {

  private static final int TOKEN_BYTES = 32;

  private final byte[] token;
  private volatile boolean ended;

  private Session(byte[] token) {
    this.token = token;
  }

  /** Opens a session with the first request of a link. */
  static void open(Endpoint place, Link link, ClientOptions options, long deadline)
      throws IOException {
    Map<String, Object> request = new HashMap<>(options.rules());
    request.putAll(Engine.OBSERVING);
    if (options.cluster() != null) {
      request.put("cluster", options.cluster());
    }
    link.setSession(new Session(hello(place, link, request, deadline)));
  }

  /** Joins the session with the first request of another link. */
  void join(Endpoint place, Link link, long deadline) throws IOException {
    hello(place, link, new HashMap<>(Map.of("session", token)), deadline);
    link.setSession(this);
  }

  /** Sends the request, and returns the session's token. */
  private static byte[] hello(Endpoint place, Link link, Map<String, Object> request, long deadline)
      throws IOException {
    request.put("client", "hsmbridge-jce " + Release.VERSION);
    List<Long> protocol = List.of(Release.PROTOCOL);
    Map<String, Object> answer;
    try {
      answer =
          link.exchange(Method.HELLO, MessageReader::template, false, deadline, protocol, request);
    } catch (HsmException e) {
      if (e.code() == ReturnCodes.FUNCTION_FAILED) { // no other refusal of hello has this code
        throw new HsmException(e.code(), place.mismatch(RefusalTexts.releaseOfDaemon(e)));
      }
      throw e;
    }

    if (!(answer.get("session") instanceof byte[] token) || token.length != TOKEN_BYTES) {
      throw new ProtocolException("the daemon returned no session");
    }
    return token;
  }

  /** Returns whether the session has ended, so that its links must be closed. */
  boolean hasEnded() {
    return ended;
  }

  void end() {
    ended = true;
  }
}
