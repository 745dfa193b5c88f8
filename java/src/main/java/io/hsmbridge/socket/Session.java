package io.hsmbridge.socket;

import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.MessageReader;
import io.hsmbridge.engine.Method;
import io.hsmbridge.engine.ReturnCodes;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A session of the daemon, which several links can join; its token is a secret. */
final class Session {

  private static final long VERSION = 1;
  private static final int TOKEN_BYTES = 32;
  private static final String NOT_STRICT = "(?i)\\s*(false|0|no|off)\\s*";

  private final byte[] token;
  private volatile boolean ended;

  private Session(byte[] token) {
    this.token = token;
  }

  /** Opens a session with the first request of a link. */
  static void open(Link link, ClientOptions options, long deadline) throws IOException {
    Map<String, Object> request = new HashMap<>(options.rules());
    request.putAll(Engine.OBSERVING);
    if (options.cluster() != null) {
      request.put("cluster", options.cluster());
    }
    link.setSession(new Session(hello(link, request, deadline)));
  }

  /** Joins the session with the first request of another link. */
  void join(Link link, long deadline) throws IOException {
    hello(link, new HashMap<>(Map.of("session", token)), deadline);
    link.setSession(this);
  }

  /** Sends the request, and returns the session's token. */
  private static byte[] hello(Link link, Map<String, Object> request, long deadline)
      throws IOException {
    String version = Session.class.getPackage().getImplementationVersion();
    request.put("client", "hsmbridge-jce " + (version == null ? "?" : version));
    Map<String, Object> answer =
        link.exchange(
            Method.HELLO, MessageReader::template, false, deadline, List.of(VERSION), request);

    if (!Long.valueOf(VERSION).equals(answer.get("protocol"))) {
      throw new ProtocolException(
          "the daemon speaks version " + answer.get("protocol") + " of the protocol");
    }

    if (request.get("as_aws") instanceof String mode
        && !mode.matches(NOT_STRICT)
        && !answer.containsKey("as_aws")) {
      throw new HsmException(
          ReturnCodes.ACTION_PROHIBITED,
          "The daemon is of an older release, which has no strict mode: update it, or unset HSMBRIDGE_AS_AWS.");
    }
    if (request.containsKey("component") && !answer.containsKey("component")) {
      throw new HsmException(
          ReturnCodes.ACTION_PROHIBITED,
          "The daemon is of an older release, which ignores the settings of this client: update it.");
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
