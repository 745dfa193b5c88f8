package io.hsmbridge.locate;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmClusterBuilder;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmServer;
import com.amazonaws.cloudhsm.jce.provider.OptionalParameters;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.Log;
import io.hsmbridge.json.Json;
import io.hsmbridge.json.JsonNode;
import io.hsmbridge.quorum.ApprovalRequest;
import io.hsmbridge.quorum.TokenFileHandler;
import io.hsmbridge.socket.Endpoint;
import io.hsmbridge.socket.Wire;
import io.hsmbridge.testing.TemporaryHsm;
import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Text;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.ref.WeakReference;
import java.lang.reflect.Method;
import java.net.Authenticator;
import java.net.PasswordAuthentication;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.Security;
import java.security.Signature;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.crypto.KeyGenerator;
import javax.security.auth.callback.PasswordCallback;

/**
 * Runs commands from standard input in a plain JVM. A line is a command and its arguments, each in Base64. The answer
 * is in Base64 too; its first line is {@code ok} or the class of an exception.
 */
public final class Probe {

  private static final List<Provider> LOGGED_IN = new ArrayList<>();
  private static final Properties PROPERTIES = (Properties) System.getProperties().clone();
  private static CloudHsmProvider held;

  public static void main(String[] args) throws IOException {
    BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
    for (String line = requests.readLine(); line != null; line = requests.readLine()) {
      List<String> words = Stream.of(line.split(" ", -1))
          .map(word -> new String(Base64.getDecoder().decode(word), StandardCharsets.UTF_8)).toList();
      String answer;
      try {
        answer = "ok\n" + run(words.get(0), words.subList(1, words.size()));
      } catch (Throwable e) {
        answer = e.getClass().getName() + "\n" + e.getMessage();
      }
      System.out.println(Base64.getEncoder().encodeToString(answer.getBytes(StandardCharsets.UTF_8)));
    }
  }

  private static String run(String command, List<String> words) throws Exception {
    return switch (command) {
      case "set" -> System.setProperty(words.get(0), words.get(1));
      case "reset" -> reset();
      case "labels" -> labels();
      case "authenticator" -> authenticator(words.get(0), words.get(1));
      case "temporary" -> new TemporaryHsm().user();
      case "aws" -> TemporaryHsm.aws().url().toString();
      case "approve" -> approve(Path.of(words.get(0)), words.get(1));
      case "mode" -> Files.getPosixFilePermissions(Path.of(words.get(0))).toString();
      case "windows" -> windows();
      case "json" -> dump(Json.parse(Path.of("test.json"), words.get(0)));
      case "decode" -> Text.decode(HexFormat.of().parseHex(words.get(0)));
      case "base64" -> HexFormat.of().formatHex(Text.base64(words.get(0)));
      case "printable" -> Quoting.printable(words.get(0));
      case "forShell" -> Quoting.forShell(words.get(0));
      case "clean" -> Text.clean(words.get(0));
      case "file" -> ConfigFile.find(Home.find()) + "";
      case "cluster" -> cluster(words.get(0));
      case "home" -> Home.find().folder().toString();
      case "program" -> program(Path.of(words.get(0)));
      case "session" -> session(Locator.find(null, null).engine());
      case "default" -> sign(new CloudHsmProvider());
      case "configured" -> sign(new CloudHsmProvider(config(words)));
      case "tokenKey" -> createTokenKey(words.isEmpty() ? new CloudHsmProvider() : new CloudHsmProvider(config(words)));
      case "hold" -> {
        held = new CloudHsmProvider();
        yield held.getName();
      }
      case "held" -> sign(held);
      case "login" -> login(words.get(0));
      case "threads" -> threads(Integer.parseInt(words.get(0)));
      case "failover" -> failover(words);
      case "first" -> String.valueOf(Security.insertProviderAt(new CloudHsmProvider(), 1));
      case "random" -> String.valueOf(new SecureRandom().nextInt());
      case "unloads" -> unloads(Path.of(words.get(0)));
      case "interrupted" -> logInterrupted(words);
      case "startInterrupted" -> startInterrupted(Long.parseLong(words.get(0)));
      case "log" -> log(words);
      case "logs" -> logs(words);
      default -> throw new IllegalArgumentException(command);
    };
  }

  private static String reset() {
    System.setProperties((Properties) PROPERTIES.clone());
    Authenticator.setDefault(null);
    return "";
  }

  private static String labels() throws Exception {
    KeyStore keys = KeyStore.getInstance("CloudHSM", new CloudHsmProvider());
    keys.load(null, null);
    return Collections.list(keys.aliases()).toString();
  }

  private static String authenticator(String user, String password) {
    Authenticator.setDefault(new Authenticator() {
      @Override
      protected PasswordAuthentication getPasswordAuthentication() {
        return new PasswordAuthentication(user, password.toCharArray());
      }
    });
    return "";
  }

  /** Writes a token that needs no signatures to a file, and reads it back. */
  private static String approve(Path file, String token) throws IOException {
    byte[] data = token.getBytes(StandardCharsets.UTF_8);
    ApprovalRequest request = new ApprovalRequest("key-usage", 1, "key", data, 0, Duration.ofSeconds(30));
    return new String(new TokenFileHandler(file).approve(request).approvalData(), StandardCharsets.UTF_8);
  }

  /** Sets os.name to Windows, after the JDK has loaded the socket classes of the real system. */
  private static String windows() throws IOException {
    try (SocketChannel channel = SocketChannel.open()) {
      channel.supportedOptions();
    }
    return System.setProperty("os.name", "Windows 11");
  }

  private static String cluster(String identifier) throws IOException {
    ClusterConfig entry = ConfigFile.find(Home.find()).cluster(identifier.isEmpty() ? null : identifier);
    return entry + " " + (entry == null ? "" : new TreeMap<>(entry.rules()));
  }

  /** Finds the command with the classes of another copy of the jar. */
  private static String program(Path jar) throws Exception {
    try (URLClassLoader loader = loaderOf(jar)) {
      Method home = loader.loadClass(Home.class.getName()).getDeclaredMethod("find");
      Method program =
          loader.loadClass(CommandFinder.class.getName()).getDeclaredMethod("find", home.getDeclaringClass());
      home.setAccessible(true);
      program.setAccessible(true);
      return String.valueOf(program.invoke(null, home.invoke(null)));
    }
  }

  private static URLClassLoader loaderOf(Path jar) throws IOException {
    return new URLClassLoader(new URL[] {jar.toUri().toURL()}, ClassLoader.getPlatformClassLoader());
  }

  private static String session(Engine engine) {
    Map<String, Object> info = engine.info();
    engine.close();
    return new TreeMap<>(info).toString();
  }

  private static String sign(CloudHsmProvider provider) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", provider);
    generator.initialize(256);
    KeyPair pair = generator.generateKeyPair();
    Signature signature = Signature.getInstance("SHA256withECDSA", provider);
    signature.initSign(pair.getPrivate());
    byte[] signed = signature.sign();
    Signature software = Signature.getInstance("SHA256withECDSA", "SunEC");
    software.initVerify(pair.getPublic());
    return provider.getName() + " " + software.verify(signed);
  }

  private static String login(String pin) throws Exception {
    CloudHsmProvider provider = new CloudHsmProvider();
    provider.login(null, asked -> ((PasswordCallback) asked[0]).setPassword(pin.toCharArray()));
    LOGGED_IN.add(provider);
    return sign(provider);
  }

  /** Creates a provider while the thread is interrupted; returns the thread's flag too. */
  private static String startInterrupted(long milliseconds) throws Exception {
    CompletableFuture.delayedExecutor(milliseconds, TimeUnit.MILLISECONDS).execute(Thread.currentThread()::interrupt);
    return sign(new CloudHsmProvider()) + " " + Thread.interrupted();
  }

  /** Uses the provider as a web application that bundles the jar does; returns whether its classes are unloaded. */
  private static String unloads(Path jar) throws Exception {
    WeakReference<ClassLoader> loader = useAndDrop(jar);
    for (int i = 0; i < 100 && loader.get() != null; i++) {
      System.gc();
      Thread.sleep(100);
    }
    return String.valueOf(loader.get() == null);
  }

  private static WeakReference<ClassLoader> useAndDrop(Path jar) throws Exception {
    try (URLClassLoader loader = loaderOf(jar)) {
      Thread.currentThread().setContextClassLoader(loader);
      Class<?> type = Class.forName("com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider", true, loader);
      Provider provider = (Provider) type.getConstructor().newInstance();
      Security.addProvider(provider);
      KeyGenerator.getInstance("AES", provider).generateKey();
      Security.removeProvider(provider.getName());
      Thread.currentThread().setContextClassLoader(null);
      return new WeakReference<>(loader);
    }
  }

  /** Logs to a file, once with the thread's flag set. */
  private static String logInterrupted(List<String> words) throws IOException {
    LogSetup.configure(new LogConfig("file", Path.of(words.get(0)), "info", "never"), null);
    Log.LOGGER.info("one");
    Thread.currentThread().interrupt();
    Log.LOGGER.info("two");
    boolean flag = Thread.interrupted();
    Log.LOGGER.info("three");
    return String.valueOf(flag);
  }

  /** Signs with the held provider in several threads at once; returns the distinct results. */
  private static String threads(int count) throws Exception {
    CyclicBarrier start = new CyclicBarrier(count);
    Callable<String> task = () -> {
      start.await();
      return sign(held);
    };
    ExecutorService pool = Executors.newFixedThreadPool(count);
    Set<String> results = new TreeSet<>();
    for (Future<String> result : pool.invokeAll(Collections.nCopies(count, task))) {
      results.add(result.get());
    }
    pool.shutdown();
    return results.toString();
  }

  private static String createTokenKey(CloudHsmProvider provider) throws Exception {
    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.LABEL, "kept " + System.nanoTime());
    attributes.put(KeyAttribute.TOKEN, true);
    attributes.put(KeyAttribute.EXTRACTABLE, true);
    attributes.put(KeyAttribute.SIZE, 256);
    KeyGenerator generator = KeyGenerator.getInstance("AES", provider);
    generator.init(attributes);
    return generator.generateKey().getEncoded() == null ? "inside" : "in clear";
  }

  /** Identifier, CA, availability check, then hosts and ports. */
  private static CloudHsmProviderConfig config(List<String> words) {
    CloudHsmClusterBuilder cluster = CloudHsmCluster.builder();
    if (!words.get(0).isEmpty()) {
      cluster.withClusterUniqueIdentifier(words.get(0));
    }
    if (!words.get(1).isEmpty()) {
      cluster.withHsmCAFilePath(words.get(1));
    }
    if (!words.get(2).isEmpty()) {
      cluster.withOptions(OptionalParameters.KEY_AVAILABILITY_CHECK, Boolean.parseBoolean(words.get(2)));
    }
    for (int i = 3; i < words.size(); i += 2) {
      int port = Integer.parseInt(words.get(i + 1));
      cluster.withServer(CloudHsmServer.builder().withHostIP(words.get(i)).withPort(port).build());
    }
    return CloudHsmProviderConfig.builder().withCluster(cluster.build()).build();
  }

  /** Connects once for each word, which lists the endpoints that answer; returns the ones that were tried. */
  private static String failover(List<String> rounds) {
    StringBuilder tried = new StringBuilder();
    StringBuilder alive = new StringBuilder();
    List<Named> endpoints = Stream.of("a", "b", "c").map(name -> new Named(name, alive, tried)).toList();
    Failover failover = new Failover(endpoints, Throwable::getMessage);
    for (String round : rounds) {
      alive.replace(0, alive.length(), round);
      try {
        failover.connect(Duration.ofSeconds(1));
      } catch (IOException e) {
        tried.append("[" + e.getMessage() + "]");
      }
      tried.append(",");
    }
    return tried.toString();
  }

  private record Named(String name, StringBuilder alive, StringBuilder tried) implements Endpoint {

    @Override
    public Wire connect(Duration timeout) throws IOException {
      tried.append(name);
      if (alive.indexOf(name) < 0) {
        throw new IOException("dead");
      }
      return null;
    }

    @Override
    public String toString() {
      return name;
    }
  }

  /** Writes a line at each of several times into a log file: path, interval, times. */
  private static String log(List<String> words) throws IOException {
    Instant[] now = {Instant.parse(words.get(2))};
    InstantSource clock = () -> now[0];
    LogFile file = new LogFile(Path.of(words.get(0)), words.get(1), clock.withZone(ZoneOffset.UTC));
    file.setFormatter(new LogSetup.LineFormat("a test"));
    for (String time : words.subList(2, words.size())) {
      now[0] = Instant.parse(time);
      LogRecord record = new LogRecord(Level.WARNING, "at {0}\nand on");
      record.setInstant(now[0]);
      record.setLoggerName("io.hsmbridge");
      record.setParameters(new Object[] {time});
      file.publish(record);
    }
    file.close();
    return "";
  }

  /** Sets the log up as a configuration file does, then logs at each level. */
  private static String logs(List<String> words) throws IOException {
    String file = words.get(1);
    if (!words.get(0).isEmpty()) {
      LogSetup.configure(new LogConfig(words.get(0), Path.of(file), words.get(2), "never"), null);
    }
    for (Level level : List.of(Level.SEVERE, Level.WARNING, Level.INFO, Level.FINE, Level.FINEST)) {
      Log.LOGGER.log(level, "a line of level {0}", level);
    }
    return "";
  }

  private static String dump(JsonNode node) {
    Object value = node.value();
    if (value instanceof Map<?, ?> members) {
      return members.entrySet().stream()
          .map(entry -> text(entry.getKey().toString()) + ":" + dump((JsonNode) entry.getValue()))
          .collect(Collectors.joining(",", "{", "}"));
    }
    if (value instanceof List<?> elements) {
      return elements.stream().map(element -> dump((JsonNode) element)).collect(Collectors.joining(",", "[", "]"));
    }
    Object shown = value instanceof Double ? "a float" : value;
    return shown instanceof String string ? text(string) : String.valueOf(shown);
  }

  private static String text(String text) {
    return text.chars().mapToObj(unit -> String.format("%04x", unit)).collect(Collectors.joining("", "\"", "\""));
  }
}
