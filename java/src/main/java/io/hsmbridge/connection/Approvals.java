package io.hsmbridge.connection;

import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.Errors;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.engine.Values;
import io.hsmbridge.locate.Settings;
import io.hsmbridge.quorum.Approval;
import io.hsmbridge.quorum.ApprovalHandler;
import io.hsmbridge.quorum.ApprovalRequest;
import io.hsmbridge.quorum.TokenFileHandler;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;

/** Gets approvals for operations that need them. */
public final class Approvals {

  private static final String KEY_USAGE = "key-usage";

  private final Connection connection;

  /** A user has one token per key: a new one would replace the one that is being signed. */
  private final ReentrantLock lock = new ReentrantLock();

  private volatile ApprovalHandler handler;

  Approvals(Connection connection) {
    this.connection = connection;
  }

  /** Sets who is asked for approvals; null for the file that the system property names, if it is set. */
  public void setHandler(ApprovalHandler newHandler) {
    handler = newHandler;
  }

  /** Signs again, with approvals, after the HSM refused for want of them. */
  byte[] sign(HsmException refusal, long key, long mechanism, byte[] parameter, byte[] data) {
    ApprovalHandler asked = handlerFor(refusal);
    connection.useAddition("approvals-in-java", "", refused -> refused);
    lock.lock();
    try {
      return connection.engine().signApproved(key, mechanism, parameter, data, ask(asked, key));
    } finally {
      lock.unlock();
    }
  }

  private ApprovalHandler handlerFor(HsmException refusal) {
    // A handler that signs with such a key itself would be asked again and again.
    if (lock.isHeldByCurrentThread()) {
      throw refusal;
    }
    ApprovalHandler set = handler;
    Path file;
    try {
      file = set == null ? Settings.APPROVAL_FILE.path() : null;
    } catch (IOException e) {
      throw failed(e.getMessage(), e);
    }
    if (set == null && file == null) {
      throw new HsmException(
          refusal.code(),
          refusal.getMessage() + " From Java, that is done by a handler (io.hsmbridge.quorum.QuorumApprovals), and with"
              + " tools such as jarsigner by a file: -J-Dhsmbridge.approval.file=FILE, or HSMBRIDGE_APPROVAL_FILE.");
    }
    return set == null ? new TokenFileHandler(file) : set;
  }

  private Approval ask(ApprovalHandler asked, long key) {
    Engine engine = connection.engine();
    String label = Values.text(engine.attributes(key), Attributes.LABEL);
    byte[] approvalData = engine.generateToken(KEY_USAGE, key);
    Map<String, Object> token = engine.tokenInfo(KEY_USAGE, key);
    ApprovalRequest request =
        new ApprovalRequest(
            KEY_USAGE,
            key,
            label,
            approvalData,
            (int) Values.number(token, "REQUIRED"),
            Duration.ofSeconds(Values.number(token, "EXPIRES_IN")));
    Approval approval;
    try {
      approval = asked.approve(request);
    } catch (Exception e) {
      throw failed(request + " are needed, and the handler failed: " + e.getMessage(), e);
    }
    if (approval == null) {
      throw failed(request + " are needed, and the handler returned none.", null);
    }
    return approval;
  }

  private static HsmException failed(String reason, Exception cause) {
    return Errors.withCause(new HsmException(ReturnCodes.QUORUM_FAILED, "Quorum Failed: " + reason), cause);
  }
}
