package io.hsmbridge.socket;

import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.MessageReader;
import io.hsmbridge.engine.MessageWriter;
import io.hsmbridge.engine.Method;
import io.hsmbridge.quorum.Approval;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.Security;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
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

  /** The code of an answer about an exception that is no HsmException. */
  private static final int OTHER = 1;

  private static final char[] PASSWORD = "password".toCharArray();

  private final Map<Long, Thread> threads = new ConcurrentHashMap<>();
  private final boolean virtual;
  private final OutputStream output;
  private volatile Engine engine;

  private Shell(boolean virtual, OutputStream output) {
    this.virtual = virtual;
    this.output = output;
  }

  public static void main(String[] arguments) throws Exception {
    Shell shell = new Shell(arguments.length > 0 && arguments[0].equals("virtual"), System.out);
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
      Thread thread = threads.get(arguments.number());
      if (thread != null) {
        thread.interrupt();
      }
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
      Object result;
      try {
        result = run(method, arguments);
      } catch (HsmException e) {
        send(number, e.code(), e.getMessage());
        return;
      } catch (Exception | Error e) {
        send(number, OTHER, e.toString());
        return;
      }
      send(number, 0, result);
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  private synchronized void send(long number, long code, Object result) throws IOException {
    ByteBuffer frame = new MessageWriter().frame(Arrays.asList(number, code, result));
    byte[] bytes = new byte[frame.remaining()];
    frame.get(bytes);
    output.write(bytes);
    output.flush();
  }

  private Object run(String method, MessageReader in) throws Exception {
    switch (method) {
      case "open":
        engine = SocketEngine.open(endpoint(in.template()), options(in.template()));
        return null;
      case "interrupted":
        // The next command, with the thread's flag set; answers with the flag, and keeps the result to itself.
        Thread.currentThread().interrupt();
        run(in.text(), in);
        return Thread.interrupted();
      case "noticing":
        // The next command; answers with the thread's flag at its end.
        run(in.text(), in);
        return Thread.interrupted();
      case "threads":
        // But for those of commands.
        return Thread.getAllStackTraces().keySet().stream().filter(t -> !threads.containsValue(t)).count();
      case "crowd":
        // So many threads, each of which signs its own number so often.
        crowd((int) in.number(), (int) in.number());
        return null;
      case "readLogin":
        // Later, in place of the credentials of the system.
        String user = in.text();
        byte[] password = in.bytes();
        engine.readLoginFrom(receiver -> receiver.accept(user, password));
        return null;
      case "wiped":
        return Echo.isWiped(in.bytes());
      case "insert":
        Object provider =
            Class.forName("com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider").getConstructor().newInstance();
        return Security.insertProviderAt((java.security.Provider) provider, 1);
      case "hosted":
        // Of the provider that stands first.
        byte[] random = new byte[(int) in.number()];
        SecureRandom.getInstance("AES-CTR-DRBG", Security.getProviders()[0]).nextBytes(random);
        return random;
      case "decode":
        return decoded(in.text(), in.bytes());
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
    keys.init(store((String) where.get("store")), PASSWORD);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store((String) where.get("trust")));
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return context;
  }

  private static KeyStore store(String path) throws Exception {
    KeyStore store = KeyStore.getInstance("PKCS12");
    try (InputStream file = Files.newInputStream(Path.of(path))) {
      store.load(file, PASSWORD);
    }
    return store;
  }

  private static ClientOptions options(Map<String, Object> given) {
    ClientOptions standard = new ClientOptions(true, null, Map.of());
    Map<String, Object> rules = new HashMap<>(given);
    Object connect = rules.remove("connect");
    Object request = rules.remove("request");
    Object retry = rules.remove("retry");
    Object connections = rules.remove("connections");
    return new ClientOptions(
        connect == null ? standard.connectTimeout() : Duration.ofMillis((Long) connect),
        request == null ? standard.requestTimeout() : Duration.ofMillis((Long) request),
        retry == null || (Boolean) retry,
        connections == null ? standard.maxConnections() : ((Long) connections).intValue(),
        (String) rules.remove("cluster"),
        rules);
  }

  private static Object decoded(String kind, byte[] message) throws IOException {
    MessageReader reader = new MessageReader(ByteBuffer.wrap(message));
    Object result;
    switch (kind) {
      case "template":
        result = reader.template();
        break;
      case "bytes":
        result = reader.bytes();
        break;
      case "text":
        result = reader.text();
        break;
      case "number":
        result = reader.number();
        break;
      case "numbers":
        result = numbers(reader.numbers());
        break;
      case "nil":
        reader.nil();
        result = null;
        break;
      default:
        throw new IllegalArgumentException(kind);
    }
    reader.end();
    return result;
  }

  private static List<Long> numbers(long[] numbers) {
    return LongStream.of(numbers).boxed().toList();
  }

  private Object operation(String method, MessageReader in) throws IOException {
    switch (method) {
      case "info":
        return engine.info();
      case "login":
        engine.login(in.text(), in.bytes());
        return null;
      case "logout":
        engine.logout();
        return null;
      case "close":
        engine.close();
        return null;
      case "generateKey":
        return engine.generateKey(in.number(), in.template());
      case "generateKeyPair":
        return numbers(engine.generateKeyPair(in.number(), in.template(), in.template()));
      case "checkGeneration":
        engine.checkGeneration(in.number(), in.template());
        return null;
      case "importKey":
        return engine.importKey(in.template());
      case "importForUse":
        return engine.importForUse(in.template());
      case "find":
        return numbers(engine.find(in.template()));
      case "useAddition":
        engine.useAddition(in.text(), in.text(), in.text());
        return null;
      case "strictness":
        return engine.strictness();
      case "revision":
        return engine.revision();
      case "labels":
        return List.of(engine.labels(in.text()));
      case "attributes":
        return engine.attributes(in.number());
      case "setAttributes":
        engine.setAttributes(in.number(), in.template());
        return null;
      case "destroy":
        engine.destroy(in.number());
        return null;
      case "export":
        return engine.export(in.number());
      case "random":
        return engine.random((int) in.number());
      case "sign":
        return engine.sign(in.number(), in.number(), optional(in.bytes()), in.bytes());
      case "generateToken":
        return engine.generateToken(in.text(), noKey(in));
      case "tokenInfo":
        return engine.tokenInfo(in.text(), noKey(in));
      case "signApproved":
        return engine.signApproved(in.number(), in.number(), optional(in.bytes()), in.bytes(), approval(in));
      case "verify":
        engine.verify(in.number(), in.number(), optional(in.bytes()), in.bytes(), in.bytes());
        return null;
      case "encrypt":
        return engine.encrypt(in.number(), in.number(), optional(in.bytes()), in.bytes());
      case "decrypt":
        return engine.decrypt(in.number(), in.number(), optional(in.bytes()), in.bytes());
      case "wrap":
        return engine.wrap(in.number(), in.number(), optional(in.bytes()), in.number());
      case "unwrap":
        return engine.unwrap(in.number(), in.number(), optional(in.bytes()), in.bytes(), in.template());
      case "derive":
        return engine.derive(in.number(), in.number(), optional(in.bytes()), in.template());
      case "deriveValue":
        return engine.deriveValue(in.number(), in.number(), optional(in.bytes()), in.template());
      default:
        throw new IllegalArgumentException(method);
    }
  }

  /** A test says that there is no parameter with no bytes. */
  private static byte[] optional(byte[] parameter) {
    return parameter.length == 0 ? null : parameter;
  }

  /** A test says that there is no key with no bytes. */
  private static long noKey(MessageReader in) throws IOException {
    in.bytes();
    return 0;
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

  /** A daemon that decrypts nothing: the answer to each request is its last argument. */
  private static final class Echo implements Wire {

    private final byte[] data;
    private ByteBuffer answer;
    private ByteBuffer used;

    Echo(byte[] data) {
      this.data = data;
    }

    /** Tells whether a link's buffer is empty after data went both ways. */
    static boolean isWiped(byte[] data) throws IOException {
      Echo echo = new Echo(data);
      Link link = new Link(echo);
      byte[] result =
          link.exchange(
              Method.DECRYPT, MessageReader::bytes, true, System.nanoTime(), 1, 2, null, data);
      boolean wiped = Arrays.equals(data, result);
      for (int i = 0; i < echo.used.capacity(); i++) {
        wiped &= echo.used.get(i) == 0;
      }
      return wiped;
    }

    @Override
    public void write(ByteBuffer bytes, long deadline) {
      bytes.position(bytes.limit());
      answer = new MessageWriter().frame(List.of(1, 0, data));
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
