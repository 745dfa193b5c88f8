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
 * Writes a token to a file, prints instructions for the approvers on standard error, and waits
 * until enough of them have signed. A provider uses this handler by default if the system property
 * {@code hsmbridge.approval.file}, or the environment variable {@code HSMBRIDGE_APPROVAL_FILE},
 * names the file: so {@code jarsigner} and {@code keytool} can use keys that need approvals.
 *
 * <p>Only its owner can read the file. It replaces an older token, but never any other file. It
 * remains after the operation, when the token is no longer valid.
 */
public final class TokenFileHandler implements ApprovalHandler {

  private static final Duration PAUSE = Duration.ofMillis(200);

  /**
   * The number of failed reads before the reason is printed: an approver may be saving the file at
   * the moment.
   */
  private static final int SILENT_TRIES = 5;

  /** With eight signatures, a token file has some kilobytes. */
  private static final long MAX_SIZE = 1 << 20;

  private final Path file;

  /**
   * Creates a handler, which writes nothing before an operation needs approvals.
   *
   * @param file the token file, in a folder that exists; each program that waits needs a file of
   *     its own
   * @throws NullPointerException if the file is null
   */
  public TokenFileHandler(Path file) {
    this.file = file.toAbsolutePath();
  }

  /**
   * Waits for the approvals. If the file cannot be read, prints the reason, so that approvers can
   * correct it.
   *
   * @param request the operation; this method waits at most for its {@code timeout}
   * @return the file's signatures, as soon as enough different users have signed; the HSM verifies
   *     them afterwards
   * @throws IOException if the file is not a token file, cannot be written or gets another token,
   *     or the token expires
   * @throws InterruptedIOException if the thread is interrupted meanwhile
   */
  @Override
  public Approval approve(ApprovalRequest request) throws IOException {
    long deadline = System.nanoTime() + request.timeout().toNanos();
    write(request.tokenFile());
    System.err.println(Quoting.printable(instructions(request)));

    String problem = "";
    int failures = 0;
    while (System.nanoTime() - deadline < 0) {
      String before = problem;
      try {
        Approval approval = read();
        if (!Arrays.equals(approval.approvalData(), request.approvalData())) {
          throw new AnotherToken(
              "The file "
                  + file
                  + " holds another token now: give each program that waits a file of its own.");
        }

        long approvers =
            approval.signatures().stream().map(ApprovalSignature::username).distinct().count();
        if (approvers >= request.requiredApprovals()) {
          return approval;
        }
        problem =
            approvers
                + " have signed, and "
                + request.requiredApprovals()
                + " are needed in "
                + file
                + ".";
        failures = 0;
      } catch (AnotherToken e) {
        throw e;
      } catch (IOException e) {
        problem = e.getMessage();
        failures = problem.equals(before) ? failures + 1 : 1;
        if (failures == SILENT_TRIES) {
          System.err.println(
              "hsmbridge: still waiting for approvals. " + Quoting.printable(problem));
        }
      }
      pause();
    }

    throw new IOException(
        "Too few signatures came within the "
            + request.timeout().toSeconds()
            + " s that the token is valid for: "
            + problem);
  }

  private String instructions(ApprovalRequest request) {
    return "hsmbridge: the key \""
        + request.label()
        + "\" ("
        + request.keyReference()
        + ") needs "
        + request.requiredApprovals()
        + " approvals within "
        + request.timeout().toSeconds()
        + " s. Each approver, a crypto user who may use the key, adds {\"username\": \"NAME\", \"role\":"
        + " \"crypto-user\", \"signature\": \"SIGNATURE\"} to \"signatures\" in "
        + file
        + ", where SIGNATURE is what this prints: echo "
        + Base64.getEncoder().encodeToString(request.token())
        + " | openssl base64 -d -A | openssl pkeyutl -sign -inkey NAME.key -pkeyopt digest:sha256"
        + " | openssl base64 -A";
  }

  private void write(String json) throws IOException {
    Path folder = file.getParent();
    Path temporary = file.resolveSibling(".approval-" + UUID.randomUUID() + ".tmp");
    try {
      PrivateFile.create(temporary);
    } catch (IOException e) {
      throw new IOException(
          "The token cannot be written to the folder " + folder + ": " + Quoting.reason(e) + ".",
          e);
    }

    try {
      Files.writeString(temporary, json);
      if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
        requireToken();
        replace(temporary, json);
      } else {
        moveIntoPlace(temporary);
      }
    } catch (FileAlreadyExistsException e) {
      throw notATokenFile(e);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  private void replace(Path temporary, String json) throws IOException {
    try {
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (FileSystemException e) {
      // Windows replaces no file that is open, as the last token may be in an approver's editor.
      PrivateFile.create(file);
      Files.writeString(
          file, json, StandardOpenOption.TRUNCATE_EXISTING, LinkOption.NOFOLLOW_LINKS);
    }
  }

  /** Moves the temporary file into place, unless another file has the name by now. */
  private void moveIntoPlace(Path temporary) throws IOException {
    try {
      Files.createLink(file, temporary);
    } catch (FileAlreadyExistsException e) {
      throw e;
    } catch (FileSystemException | UnsupportedOperationException e) {
      // The file system has no links.
      Files.move(temporary, file);
    }
  }

  private void requireToken() throws IOException {
    try {
      read();
    } catch (IOException e) {
      throw notATokenFile(e);
    }
  }

  private IOException notATokenFile(IOException cause) {
    return new IOException(
        "The file "
            + file
            + " already exists and is not a token file: name another for the approvals.",
        cause);
  }

  private Approval read() throws IOException {
    if (!Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      throw new IOException("The file " + file + " is gone.");
    }
    if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS) || Files.size(file) > MAX_SIZE) {
      throw new IOException("The file " + file + " is not a token file.");
    }
    return TokenFile.approval(Json.parse(file, Files.readAllBytes(file)));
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
