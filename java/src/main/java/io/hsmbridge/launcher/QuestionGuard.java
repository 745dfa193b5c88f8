package io.hsmbridge.launcher;

import io.hsmbridge.caller.JdkTools;
import java.io.FilterInputStream;
import java.io.IOException;
import java.util.Map;

/**
 * Ends keytool where it would read the answer to a question from standard input. It can still read
 * a certificate or a request there.
 */
public final class QuestionGuard extends FilterInputStream {

  private final Map<String, String> messages;

  private QuestionGuard(Map<String, String> messages) {
    super(System.in);
    this.messages = messages;
  }

  /** Guards standard input from now on, with a message for each method of keytool that asks. */
  public static void install(Map<String, String> messages) {
    System.setIn(new QuestionGuard(messages));
  }

  @Override
  public int read() throws IOException {
    refuseQuestion();
    return super.read();
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    refuseQuestion();
    return super.read(buffer, offset, length);
  }

  private void refuseQuestion() {
    String message = messages.get(JdkTools.keytoolMethod());
    if (message != null) {
      System.err.println(); // the question has not ended its line
      System.err.println(message);
      System.exit(1);
    }
  }
}
