package io.hsmbridge.quorum;

import io.hsmbridge.json.Json;
import io.hsmbridge.text.PrivateFile;
import io.hsmbridge.text.Quoting;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.UUID;

/**
 * Writes a token to a file, tells approvers on standard error what to do with it, and waits until enough of them have
 * signed there. A provider uses this handler by default if the system property {@code hsmbridge.approval.file}, or the
 * environment variable {@code HSMBRIDGE_APPROVAL_FILE}, names the file: so {@code jarsigner} and {@code keytool} can
 * use keys that need approvals.
 *
 * <p>Only its owner can read the file. It replaces an older token, but never any other file. It remains after the
 * operation, when the token is no longer valid.
 */
public final class TokenFileHandler implements ApprovalHandler {

  private static final Duration PAUSE = Duration.ofMillis(200);

  /** Failed attempts to read the file before standard error says why: an approver may be saving it at the moment. */
  private static final int SILENT_TRIES = 5;

  /** With eight signatures, a token file has some kilobytes. */
  private static final long LONGEST = 1 << 20;

  private final Path file;

  /** Makes a handler. */
  public TokenFileHandler(Path file) {
    this.file = file.toAbsolutePath();
  }

  /**
   * Waits for the approvals. If the file cannot be read, standard error says why, and approvers can correct it.
   *
   * @throws IOException if the file is not a token's or cannot be written; if another token is written to it; if the
   *     token expires before enough have signed
   * @throws InterruptedIOException if the thread is interrupted meanwhile
   */
  @Override
  public Approval approve(ApprovalRequest request) throws IOException {
    long deadline = System.nanoTime() + request.timeout().toNanos();
    write(request.tokenFile());
    System.err.println(Quoting.printable(instructions(request)));
    String missing = "";
    int seen = 0;
    while (System.nanoTime() - deadline < 0) {
      String before = missing;
      try {
        Approval approval = read();
        requireSameToken(approval, request);
        long approvers = approval.signatures().stream().map(ApprovalSignature::username).distinct().count();
        if (approvers >= request.requiredApprovals()) {
          return approval;
        }
        missing =
            approvers + " have signed, and " + request.requiredApprovals() + " are needed in " + file + ".";
        seen = 0;
      } catch (AnotherToken e) {
        throw e;
      } catch (IOException e) {
        missing = e.getMessage();
        seen = missing.equals(before) ? seen + 1 : 1;
        if (seen == SILENT_TRIES) {
          System.err.println("hsmbridge: still waiting for approvals. " + Quoting.printable(missing));
        }
      }
      pause();
    }
    throw new IOException(
        "Too few signatures came within the " + request.timeout().toSeconds() + " s that the token is valid for: "
            + missing);
  }

  private String instructions(ApprovalRequest request) {
    return "hsmbridge: the key \"" + request.label() + "\" (" + request.keyReference() + ") needs "
        + request.requiredApprovals() + " approvals within " + request.timeout().toSeconds()
        + " s. Each approver, a crypto user who may use the key, adds {\"username\": \"NAME\", \"role\":"
        + " \"crypto-user\", \"signature\": \"SIGNATURE\"} to \"signatures\" in " + file
        + ", where SIGNATURE is what this prints: echo " + Base64.getEncoder().encodeToString(request.token())
        + " | openssl base64 -d -A | openssl pkeyutl -sign -inkey NAME.key -pkeyopt digest:sha256"
        + " | openssl base64 -A";
  }

  private void write(String json) throws IOException {
    Path folder = file.getParent();
    Path whole = file.resolveSibling(".approval-" + UUID.randomUUID() + ".tmp");
    try {
      PrivateFile.make(whole);
    } catch (IOException e) {
      throw new IOException("The token cannot be written to the folder " + folder + ": " + Quoting.reason(e) + ".", e);
    }
    try {
      Files.writeString(whole, json);
      if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
        requireToken();
        replace(whole, json);
      } else {
        place(whole);
      }
    } catch (FileAlreadyExistsException e) {
      throw foreign(e);
    } finally {
      Files.deleteIfExists(whole);
    }
  }

  private void replace(Path whole, String json) throws IOException {
    try {
      Files.move(whole, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (FileSystemException e) {
      // Windows replaces no file that is open, as the last token may be in an approver's editor.
      PrivateFile.make(file);
      Files.writeString(file, json, StandardOpenOption.TRUNCATE_EXISTING, LinkOption.NOFOLLOW_LINKS);
    }
  }

  /** Gives the file its name, unless another file has it by now. */
  private void place(Path whole) throws IOException {
    try {
      Files.createLink(file, whole);
    } catch (FileAlreadyExistsException e) {
      throw e;
    } catch (FileSystemException | UnsupportedOperationException e) {
      // The file system has no links.
      Files.move(whole, file);
    }
  }

  private void requireToken() throws IOException {
    try {
      read();
    } catch (IOException e) {
      throw foreign(e);
    }
  }

  private IOException foreign(IOException cause) {
    return new IOException(
        "The file " + file + " is there already and is no token's: name another for the approvals.", cause);
  }

  private Approval read() throws IOException {
    if (!Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      throw new IOException("The file " + file + " is gone.");
    }
    if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS) || Files.size(file) > LONGEST) {
      throw new IOException("The file " + file + " is no token's.");
    }
    return TokenFile.approval(Json.parse(file, Files.readAllBytes(file)));
  }

  private void requireSameToken(Approval approval, ApprovalRequest request) throws AnotherToken {
    if (!Arrays.equals(approval.approvalData(), request.approvalData())) {
      throw new AnotherToken(
          "The file " + file + " holds another token now: give each program that waits a file of its own.");
    }
  }

  private static void pause() throws InterruptedIOException {
    try {
      Thread.sleep(PAUSE.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The wait for approvals was interrupted.");
    }
  }

  /** Another token replaced ours. */
  private static final class AnotherToken extends IOException {

    private static final long serialVersionUID = 1L;

    AnotherToken(String message) {
      super(message);
    }
  }
}
