package io.hsmbridge.socket;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.MessageReader;
import io.hsmbridge.engine.MessageWriter;
import io.hsmbridge.engine.Method;
import io.hsmbridge.hosted.InProcess;
import io.hsmbridge.quorum.Approval;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.Security;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Lets a test of another process use the client: frames of MessagePack on standard input, [number, method, argument, …],
 * answered on standard output as the daemon does. Every command has a thread of its own.
 */
public final class Shell {

  /** The code of an answer about an exception other than HsmException. */
  private static final int OTHER = 1;

  private static final char[] PASSWORD = "password".toCharArray();

  private final Map<Long, Thread> threads = new ConcurrentHashMap<>();
  private final boolean virtual = Boolean.getBoolean("virtual");
  private volatile Engine engine;

  public static void main(String[] arguments) throws Exception {
    Shell shell = new Shell();
    DataInputStream input = new DataInputStream(System.in);
    while (true) {
      byte[] frame;
      try {
        frame = input.readNBytes(input.readInt());
      } catch (EOFException e) {
        return;
      }
      MessageReader command = new MessageReader(ByteBuffer.wrap(frame));
      command.array();
      shell.start(command.number(), command.text(), command);
    }
  }

  private void start(long number, String method, MessageReader arguments) throws Exception {
    Runnable work = () -> answer(number, method, arguments);
    if (method.equals("interrupt")) {
      threads.get(arguments.number()).interrupt();
      send(number, 0, null);
    } else if (virtual) {
      threads.put(number, (Thread) Thread.class.getMethod("startVirtualThread", Runnable.class).invoke(null, work));
    } else {
      Thread thread = new Thread(work);
      threads.put(number, thread);
      thread.start();
    }
  }

  private void answer(long number, String method, MessageReader arguments) {
    try {
      send(number, 0, run(method, arguments));
    } catch (Exception | Error e) {
      Throwable cause = e instanceof InvocationTargetException ? e.getCause() : e;
      if (cause instanceof HsmException refusal) {
        send(number, refusal.code(), refusal.getMessage());
      } else {
        send(number, OTHER, cause.toString());
      }
    }
  }

  private synchronized void send(long number, long code, Object result) {
    ByteBuffer frame = new MessageWriter().frame(Arrays.asList(number, code, result));
    byte[] bytes = new byte[frame.remaining()];
    frame.get(bytes);
    System.out.writeBytes(bytes);
    System.out.flush();
  }

  private Object run(String method, MessageReader in) throws Exception {
    switch (method) {
      case "open":
        Map<String, Object> where = in.template();
        engine = where.isEmpty()
            ? InProcess.find().open(null, Map.of()) : SocketEngine.open(endpoint(where), options(in.template()));
        return null;
      case "interrupted":
        Thread.currentThread().interrupt();
        return run("reportInterrupt", in);
      case "reportInterrupt":
        // The next command; answers with the thread's flag at its end.
        run(in.text(), in);
        return Thread.interrupted();
      case "threads":
        // Not counting those of commands.
        return Thread.getAllStackTraces().keySet().stream().filter(t -> !threads.containsValue(t)).count();
      case "crowd":
        // A number of threads, each of which signs its own number a number of times.
        crowd((int) in.number(), (int) in.number());
        return null;
      case "readLogin":
        // Sets the source of fresh logins.
        String user = in.text();
        byte[] password = in.bytes();
        engine.readLoginFrom(receiver -> receiver.accept(user, password));
        return null;
      case "wiped":
        return Echo.isWiped(in.bytes());
      case "insert":
        return Security.insertProviderAt(new CloudHsmProvider(), 1);
      case "hosted":
        // Random bytes from the first provider.
        byte[] random = new byte[(int) in.number()];
        SecureRandom.getInstance("AES-CTR-DRBG", Security.getProviders()[0]).nextBytes(random);
        return random;
      case "decode":
        return decode(in.text(), in.bytes());
      default:
        return operation(method, in);
    }
  }

  private void crowd(int threads, int times) throws InterruptedException {
    List<Thread> all = new ArrayList<>();
    for (byte i = 0; i < threads; i++) {
      byte[] own = {i};
      all.add(new Thread(() -> IntStream.range(0, times).forEach(time -> engine.sign(1, 2, null, own))));
    }
    all.forEach(Thread::start);
    for (Thread thread : all) {
      thread.join();
    }
  }

  private static Endpoint endpoint(Map<String, Object> where) throws Exception {
    if (where.containsKey("socket")) {
      return new UnixEndpoint(Path.of((String) where.get("socket")));
    }
    return new TlsEndpoint((String) where.get("host"), ((Long) where.get("port")).intValue(), context(where));
  }

  private static SSLContext context(Map<String, Object> where) throws Exception {
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(KeyStore.getInstance(new File((String) where.get("store")), PASSWORD), PASSWORD);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(KeyStore.getInstance(new File((String) where.get("trust")), PASSWORD));
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return context;
  }

  private static ClientOptions options(Map<String, Object> options) {
    ClientOptions usual = new ClientOptions(true, null, Map.of());
    // Only the time-out that a test names can end a wait, so the test needs no clock to tell which one did.
    Duration never = Duration.ofHours(1);
    return new ClientOptions(
        options.get("connect") instanceof Long millis ? Duration.ofMillis(millis) : never,
        options.get("request") instanceof Long millis ? Duration.ofMillis(millis) : never,
        (Boolean) options.getOrDefault("retry", true),
        options.get("connections") instanceof Long count ? count.intValue() : usual.maxConnections(),
        null,
        Map.of());
  }

  private static Object decode(String kind, byte[] message) throws Exception {
    MessageReader reader = new MessageReader(ByteBuffer.wrap(message));
    Object result = MessageReader.class.getMethod(kind).invoke(reader);
    reader.end();
    return boxed(result);
  }

  private static Object boxed(Object result) {
    if (result instanceof long[] numbers) {
      return LongStream.of(numbers).boxed().toList();
    }
    return result instanceof String[] texts ? List.of(texts) : result;
  }

  /** Calls the engine's method of this name, the shortest if there are several. */
  private Object operation(String name, MessageReader in) throws Exception {
    var method = Arrays.stream(Engine.class.getMethods())
        .filter(each -> each.getName().equals(name))
        .min(Comparator.comparing(each -> each.getParameterCount()))
        .orElseThrow();

    List<Object> arguments = new ArrayList<>();
    for (Class<?> type : method.getParameterTypes()) {
      Object argument = switch (type.getSimpleName()) {
        case "int" -> (int) in.number();
        case "long" -> in.number();
        case "String" -> in.text();
        case "byte[]" -> in.bytes();
        case "Map" -> in.template();
        case "Work" -> new io.hsmbridge.finding.Work("sign", 1);
        case "Place" -> new io.hsmbridge.caller.Place(in.template());
        default -> approval(in);
      };
      boolean isNoParameter = arguments.size() == 2 && argument instanceof byte[] bytes && bytes.length == 0;
      arguments.add(isNoParameter ? null : argument);
    }

    return boxed(method.invoke(engine, arguments.toArray()));
  }

  private static Approval approval(MessageReader in) throws IOException {
    Approval approval = Approval.of(in.bytes());
    for (int left = in.array(); left > 0; left--) {
      in.array();
      String user = in.text();
      in.text();
      approval = approval.signedBy(user, in.bytes());
    }
    return approval;
  }

  /** A connection that answers each request with the same data. */
  private static final class Echo implements Wire {

    private final byte[] data;
    private ByteBuffer answer;
    private ByteBuffer used;

    Echo(byte[] data) {
      this.data = data;
    }

    /** Returns whether a link's buffer is empty after data went both ways. */
    static boolean isWiped(byte[] data) throws IOException {
      Echo echo = new Echo(data);
      Link link = new Link(echo);
      byte[] result = link.exchange(Method.DECRYPT, MessageReader::bytes, true, System.nanoTime(), 1, 2, null, data);
      boolean wiped = Arrays.equals(data, result);
      for (int i = 0; i < echo.used.capacity(); i++) {
        wiped &= echo.used.get(i) == 0;
      }
      return wiped;
    }

    @Override
    public void write(ByteBuffer bytes, long deadline) {
      bytes.position(bytes.limit());
      answer = new MessageWriter().frame(List.of(Engine.threadNumber(), 0, data));
    }

    @Override
    public void read(ByteBuffer buffer, long deadline) {
      used = buffer;
      while (buffer.hasRemaining() && answer.hasRemaining()) {
        buffer.put(answer.get());
      }
    }

    @Override
    public boolean isQuiet() {
      return true;
    }

    @Override
    public void close() {}
  }
}
