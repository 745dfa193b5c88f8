package io.hsmbridge.connection;

import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.engine.Values;
import io.hsmbridge.locate.Variables;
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

  /** Sets the handler. With null, the file in the system property is used, if that is set. */
  public void setHandler(ApprovalHandler newHandler) {
    handler = newHandler;
  }

  /** Signs again, with approvals, after the HSM refused because they were missing. */
  byte[] sign(HsmException refusal, long key, long mechanism, byte[] parameter, byte[] data) {
    ApprovalHandler approver = handlerFor(refusal);
    connection.recordFinding("approvals-in-java", "", refused -> refused);
    lock.lock();
    try {
      return connection
          .engine()
          .signApproved(key, mechanism, parameter, data, requestApproval(approver, key));
    } finally {
      lock.unlock();
    }
  }

  private ApprovalHandler handlerFor(HsmException refusal) {
    // A handler that signs with such a key itself would be asked again and again.
    if (lock.isHeldByCurrentThread()) {
      throw refusal;
    }

    ApprovalHandler configured = handler;
    Path file;
    try {
      file = configured == null ? Variables.APPROVAL_FILE.path() : null;
    } catch (IOException e) {
      throw quorumFailure(e.getMessage(), e);
    }

    if (configured == null && file == null) {
      throw ExceptionMapping.withCause(
          new HsmException(
              refusal.code(),
              refusal.getMessage()
                  + " From Java, that is done by a handler (io.hsmbridge.quorum.QuorumApprovals), and with"
                  + " tools such as jarsigner by a file: -J-Dhsmbridge.approval.file=FILE, or HSMBRIDGE_APPROVAL_FILE."),
          refusal);
    }
    return configured == null ? new TokenFileHandler(file) : configured;
  }

  private Approval requestApproval(ApprovalHandler approver, long key) {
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
      approval = approver.approve(request);
    } catch (Exception e) {
      throw quorumFailure(request + " are needed, and the handler failed: " + e.getMessage(), e);
    }
    if (approval == null) {
      throw quorumFailure(request + " are needed, and the handler returned none.", null);
    }
    return approval;
  }

  private static HsmException quorumFailure(String reason, Exception cause) {
    return ExceptionMapping.withCause(
        new HsmException(ReturnCodes.QUORUM_FAILED, "Quorum Failed: " + reason), cause);
  }
}
