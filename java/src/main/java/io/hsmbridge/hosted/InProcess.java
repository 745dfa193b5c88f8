package io.hsmbridge.hosted;

import io.hsmbridge.caller.Place;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.MessageReader;
import io.hsmbridge.engine.MessageReader.Result;
import io.hsmbridge.engine.MessageWriter;
import io.hsmbridge.engine.Method;
import io.hsmbridge.engine.Release;
import io.hsmbridge.engine.ReturnCodes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Opens sessions with the engine of the Python process that started this JVM, and passes their
 * frequent calls in memory that both share. A call through JPype that takes and returns nothing is
 * several times as fast as one with arguments, which are boxed on this side and converted on the
 * other.
 *
 * <p>The memory begins with a header of fixed width in little-endian order: two fields of 4 bytes,
 * the numbers of the session and the thread; two of 8 bytes, the key's handle and the mechanism;
 * then five of 4 bytes, the index of the method in {@link #METHODS}, the lengths of parameter (-1
 * for none), data and signature, and the length of the result, which the host writes. After the
 * header come data, parameter and signature; the result replaces them.
 *
 * <p>There are only as many channels as processors. More threads in the host at once would wait for
 * each other and slow down those that work.
 */
public final class InProcess {

  /** The host compares this with its own. It reads a class that the jars of all releases have. */
  public static final long PROTOCOL = Release.PROTOCOL;

  /** This jar's release, for the host's message. */
  public static final String RELEASE = Release.NAME;

  /** The host identifies a method by its index here. */
  private static final List<Method> METHODS =
      List.of(Method.SIGN, Method.VERIFY, Method.ENCRYPT, Method.DECRYPT, Method.NOTE_REQUEST);

  private static final int RESULT_LENGTH = 40;
  private static final int HEADER = 44;
  private static final int MIN_BYTES = 1 << 16;

  /** A result may be longer than the arguments: by a signature, or by an IV, a tag and padding. */
  private static final int EXTRA_BYTES = 1 << 13;

  /** The number of calls after which the host keeps its state for a thread. */
  private static final int FREQUENT_CALLS = 32;

  private static final byte[] EMPTY = new byte[0];

  private static volatile InProcess instance;

  private final Host host;
  private final Semaphore free;
  private final Deque<Channel> idle = new ConcurrentLinkedDeque<>();
  private final ThreadLocal<int[]> calls = ThreadLocal.withInitial(() -> new int[1]);

  private InProcess(Host host) {
    this.host = host;
    int count = Math.max(2, Runtime.getRuntime().availableProcessors());
    for (int i = 0; i < count; i++) {
      idle.addFirst(new Channel());
    }
    free = new Semaphore(count);
  }

  /** Registers the host in place of the one before; the host calls this. */
  public static void install(Host host) {
    instance = new InProcess(host);
  }

  /** Brings back an earlier result of {@link #find}. */
  public static void restore(InProcess earlier) {
    instance = earlier;
  }

  /** Returns the instance; null if no host started this JVM. */
  public static InProcess find() {
    return instance;
  }

  /** Opens a new session as {@link Host#open} does. */
  public Engine open(String cluster, Map<String, Object> rules) {
    Map<String, Object> request = new HashMap<>(rules);
    request.putAll(Engine.OBSERVING);
    Engine engine = new HostedEngine(host.open(cluster, request));
    requireOwnRelease(engine);
    return engine;
  }

  private static void requireOwnRelease(Engine engine) {
    Map<String, Object> info = engine.info();
    if (Release.isOwn(info.get("PROTOCOL"))) {
      return;
    }

    engine.close();
    String release = Release.nameOf(info.get("VERSION"), info.getOrDefault("PROTOCOL", 1));
    String remedy = "Take this jar off the class path, since that package adds its own";
    throw new HsmException(
        ReturnCodes.FUNCTION_FAILED,
        Release.mismatch("the Python package that hosts this JVM", release, remedy));
  }

  private void countCall() {
    int[] count = calls.get();
    if (count[0] < FREQUENT_CALLS && ++count[0] == FREQUENT_CALLS) {
      host.keepThread();
    }
  }

  /** One piece of memory, used by one thread at a time. */
  private final class Channel {

    private ByteBuffer memory;
    private Runnable work;
    private int used;

    Channel() {
      allocate(MIN_BYTES);
    }

    private void allocate(int size) {
      memory = ByteBuffer.allocateDirect(size).order(ByteOrder.LITTLE_ENDIAN);
      work = host.channel(memory);
    }

    void write(ByteBuffer data, byte[] options, byte[] signatureBytes) {
      int length = data.remaining();
      int total = length + options.length + signatureBytes.length;
      if (total > memory.capacity() - HEADER - EXTRA_BYTES) {
        allocate(total + HEADER + EXTRA_BYTES);
      }
      used = total;
      memory.put(HEADER, data, data.position(), length).put(HEADER + length, options);
      memory.put(HEADER + length + options.length, signatureBytes);
    }

    ByteBuffer read(ByteBuffer output) {
      int length = memory.getInt(RESULT_LENGTH);
      used = Math.max(used, length);
      ByteBuffer result = output == null ? ByteBuffer.allocate(length) : output;
      return result
          .put(result.position(), memory, HEADER, length)
          .position(result.position() + length);
    }

    /** Overwrites the plaintext and ciphertext. */
    void wipe() {
      MessageWriter.wipe(memory, HEADER, used);
      used = 0;
    }
  }

  /** A session: frequent calls go through shared memory, the others as messages. */
  private final class HostedEngine extends Engine {

    private final long session;
    private final AtomicReference<MessageWriter> writers = new AtomicReference<>();
    private final AtomicBoolean open = new AtomicBoolean(true);

    HostedEngine(long session) {
      this.session = session;
    }

    @Override
    protected <T> T call(Method method, Result<T> result, Object... arguments) {
      MessageWriter last = writers.getAndSet(null);
      MessageWriter writer = last == null ? new MessageWriter() : last;
      try {
        return read(host.ask(session, writer.request(threadNumber(), method, arguments)), result);
      } finally {
        writer.wipeUsed(); // passwords and keys
        writers.set(writer);
      }
    }

    private <T> T read(byte[] frame, Result<T> result) {
      try {
        MessageReader answer =
            new MessageReader(ByteBuffer.wrap(frame).position(MessageWriter.HEADER));
        answer.array();
        answer.number();
        long code = answer.number();

        if (code != 0) {
          throw new HsmException(code, answer.text());
        }
        return result.read(answer);
      } catch (IOException e) {
        throw new HsmException(
            ReturnCodes.GENERAL_ERROR,
            "The answer of the host cannot be read: " + e.getMessage() + ".");
      } finally {
        Arrays.fill(frame, (byte) 0);
      }
    }

    /** Takes the shared memory for the one note that follows each encryption with AES-GCM. */
    @Override
    public void noteRequest(String request, long subject, long path, Place place) {
      if (request.equals("iv") && subject == 0 && place.isEmpty()) {
        process(Method.NOTE_REQUEST, 0, 0, null, ByteBuffer.wrap(EMPTY), null, null);
      } else {
        super.noteRequest(request, subject, path, place);
      }
    }

    @Override
    public void close() {
      if (open.getAndSet(false)) {
        super.close();
      }
    }

    @Override
    public ByteBuffer process(
        Method method,
        long key,
        long mechanism,
        byte[] parameter,
        ByteBuffer data,
        byte[] signature,
        ByteBuffer output) {
      byte[] options = parameter == null ? EMPTY : parameter;
      byte[] signatureBytes = signature == null ? EMPTY : signature;
      Engine.requireLength(options.length);
      Engine.requireLength(data.remaining());
      Engine.requireLength(signatureBytes.length);

      countCall();
      free.acquireUninterruptibly();
      Channel channel = idle.removeFirst();
      try {
        channel.write(data, options, signatureBytes);
        channel
            .memory
            .putInt(0, (int) session)
            .putInt(4, threadNumber())
            .putLong(8, key)
            .putLong(16, mechanism);
        channel
            .memory
            .putInt(24, METHODS.indexOf(method))
            .putInt(28, parameter == null ? -1 : options.length);
        channel.memory.putInt(32, data.remaining()).putInt(36, signatureBytes.length);

        channel.work.run();
        return channel.read(output);
      } catch (HsmException e) {
        throw refused(e);
      } finally {
        channel.wipe();
        idle.addFirst(channel);
        free.release();
      }
    }
  }
}
