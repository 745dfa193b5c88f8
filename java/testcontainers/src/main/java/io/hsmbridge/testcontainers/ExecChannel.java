package io.hsmbridge.testcontainers;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.async.ResultCallback;
import com.github.dockerjava.api.model.Frame;
import com.github.dockerjava.api.model.StreamType;
import io.hsmbridge.run.Channel;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * The input and output of a command in a container. They go through the engine's API, so no port is
 * opened for them, and only those who may use the engine can send requests.
 */
final class ExecChannel implements Channel {

  /** Longer than the command waits for any lock. */
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private final String command;
  private final Input input = new Input();
  private final Output output = new Output();

  /** The answers that nobody waits for any more, because their thread was interrupted. */
  private int abandoned;

  /** Starts a command. Its first line is a greeting, which {@link #receive} must read. */
  ExecChannel(DockerClient docker, String container, String... command) {
    this.command = String.join(" ", command);
    String exec =
        docker
            .execCreateCmd(container)
            .withCmd(command)
            .withAttachStdin(true)
            .withAttachStdout(true)
            .withAttachStderr(true)
            .exec()
            .getId();
    docker.execStartCmd(exec).withStdIn(input).exec(output);
  }

  @Override
  public synchronized Map<String, String> send(String request) throws IOException {
    // The engine's client would print a stack trace for a write to its closed connection.
    if (!output.hasEnded) {
      input.add((request.replace('\n', ' ') + "\n").getBytes(StandardCharsets.UTF_8));
    }
    return receive();
  }

  /**
   * Waits for the next answer, and returns its values.
   *
   * @throws IOException with the answer's error, or with the command's if it has ended
   */
  synchronized Map<String, String> receive() throws IOException {
    abandoned++;
    String line;
    do {
      line = nextLine();
      abandoned--;
    } while (abandoned > 0);
    return Channel.valuesOf(line);
  }

  private String nextLine() throws IOException {
    Optional<String> line;
    try {
      line = output.lines.poll(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("Interrupted while waiting for `" + command + "`.");
    }

    if (line == null) {
      throw new IOException("`" + command + "` in the container does not answer.");
    }
    if (line.isEmpty()) {
      output.lines.add(line); // for the next request
      throw new IOException(
          ("`" + command + "` in the container has ended. " + output.errors).strip());
    }
    return line.get();
  }

  /** Ends the command's input, and the connection to the engine. */
  void close() throws IOException {
    input.close();
    output.close();
  }

  /** The bytes for the command. Unlike a piped stream, it outlives the threads that write. */
  private static final class Input extends InputStream {

    private static final int END = -1;

    private final BlockingQueue<Integer> bytes = new LinkedBlockingQueue<>();

    void add(byte[] request) {
      for (byte each : request) {
        bytes.add(Byte.toUnsignedInt(each));
      }
    }

    @Override
    public int read() throws InterruptedIOException {
      try {
        int next = bytes.take();
        if (next == END) {
          close(); // for the next read
        }
        return next;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException();
      }
    }

    /** Returns at the end of a line; the inherited method would wait until the buffer is full. */
    @Override
    public int read(byte[] buffer, int offset, int length) throws InterruptedIOException {
      int count = 0;
      int next = 0;
      while (count < length && next != '\n') {
        next = read();
        if (next == END) {
          return count == 0 ? END : count;
        }
        buffer[offset + count] = (byte) next;
        count++;
      }
      return count;
    }

    @Override
    public void close() {
      bytes.add(END);
    }
  }

  /** Joins the frames of the command's output to lines. An empty element marks the end. */
  private static final class Output extends ResultCallback.Adapter<Frame> {

    private final BlockingQueue<Optional<String>> lines = new LinkedBlockingQueue<>();
    private final StringBuffer errors = new StringBuffer();
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();
    private volatile boolean hasEnded;

    @Override
    public void onNext(Frame frame) {
      if (frame.getStreamType() == StreamType.STDERR) {
        errors.append(new String(frame.getPayload(), StandardCharsets.UTF_8));
        return;
      }
      for (byte each : frame.getPayload()) {
        if (each == '\n') {
          lines.add(Optional.of(line.toString(StandardCharsets.UTF_8)));
          line.reset();
        } else {
          line.write(each);
        }
      }
    }

    @Override
    public void onError(Throwable error) {
      errors.append(error);
      onComplete();
    }

    /** The adapter calls this at the end of the output too. */
    @Override
    public void close() throws IOException {
      hasEnded = true;
      lines.add(Optional.empty());
      super.close();
    }
  }
}
