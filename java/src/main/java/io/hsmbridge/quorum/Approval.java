package io.hsmbridge.quorum;

import io.hsmbridge.json.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A token with the signatures of its approvers, good for one operation.
 *
 * <pre>
 * Approval approval = request.approval().signedBy("bob", bobsSignature).signedBy("carol", carolsSignature);
 * </pre>
 */
public final class Approval {

  private final byte[] approvalData;
  private final List<ApprovalSignature> signatures;

  Approval(byte[] approvalData, List<ApprovalSignature> signatures) {
    this.approvalData = approvalData.clone();
    this.signatures = List.copyOf(signatures);
  }

  /**
   * Creates an approval without signatures.
   *
   * @param approvalData the bytes of {@link ApprovalRequest#approvalData}; they are copied
   * @return an approval to which {@link #signedBy} adds the signatures
   * @throws NullPointerException if the data is null
   */
  public static Approval of(byte[] approvalData) {
    return new Approval(approvalData, List.of());
  }

  /**
   * Parses a token file. Only the HSM verifies the signatures, when the operation runs.
   *
   * @param json the text of {@link ApprovalRequest#tokenFile}, with the approvers' signatures added
   * @return the token with the file's signatures
   * @throws IOException if it is not a token file, or an entry lacks the user's name or a signature
   *     in Base64
   */
  public static Approval ofTokenFile(String json) throws IOException {
    return TokenFile.approval(Json.parse(Path.of("token"), json));
  }

  /**
   * Adds an approver's signature. Only the HSM verifies it, when the operation runs.
   *
   * @param username the approver, a user with the role that the service requires
   * @param signature RSA PKCS#1 v1.5 over {@link ApprovalRequest#token}, with the key that the
   *     approver registered
   * @return a new approval; this one stays as it is
   * @throws NullPointerException if an argument is null
   */
  public Approval signedBy(String username, byte[] signature) {
    List<ApprovalSignature> more = new ArrayList<>(signatures);
    more.add(new ApprovalSignature(username, null, signature));
    return new Approval(approvalData, more);
  }

  /**
   * Returns the token as the HSM created it.
   *
   * @return a copy of its bytes
   */
  public byte[] approvalData() {
    return approvalData.clone();
  }

  /**
   * Returns the approvers' signatures.
   *
   * @return an unmodifiable list, in the order in which they were added
   */
  public List<ApprovalSignature> signatures() {
    return signatures;
  }

  /**
   * Names the approvers.
   *
   * @return their names, without token and signatures
   */
  @Override
  public String toString() {
    return "Approval" + signatures;
  }
}
