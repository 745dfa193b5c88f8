import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.locate.Locator;
import java.nio.charset.StandardCharsets;
import java.security.Key;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;

/** Passes mutations of valid bytes to every parameter of bytes. A case depends on seed, target and number alone. */
public final class Fuzz {

  private static final int MAX_PROBLEMS_PER_TARGET = 3;
  private static final int MAX_BYTES_SHOWN = 4000;

  public long cases;
  public long refused;

  /** Each has the target, the case's number and the first bytes. */
  public final List<String> problems = new ArrayList<>();

  /** The slowest case and its time. Only the benchmark has a limit for it. */
  public String slowest = "";
  public long slowestNanos;

  private final long seed;
  private final long[] codes;

  /** The codes are those that a refusal of the engine may have. */
  public Fuzz(long seed, long[] codes) {
    this.seed = seed;
    this.codes = codes;
  }

  /** Runs this many cases, evenly over all targets. The keys are PKCS#8, the files PKCS#12. */
  public void run(long count, byte[] rsa, byte[] mldsa, byte[] certificate,
      byte[][] files) throws InterruptedException {
    new Worker(problems, worker -> {
      KeyStock stock = new KeyStock(seed, new byte[][] {rsa});
      Engine engine = Locator.find(null, null).engine();
      engine.login(System.getenv("HSM_USER"), System.getenv("HSM_PASSWORD").getBytes(StandardCharsets.UTF_8));

      List<Targets.Target> targets =
          Stream.of(new UnwrapTargets(stock, mldsa), new FactoryTargets(stock, mldsa), new CipherTargets(stock),
                  new SignatureTargets(stock), new KeyStoreTargets(stock, certificate, files),
                  new EngineTargets(stock, engine))
              .flatMap(group -> group.all.stream())
              .toList();

      for (Targets.Target target : targets) {
        worker.begin(target.name());
        target.valid().forEach(valid -> checkValid(target, valid));
      }

      for (; cases < count; cases++) {
        Targets.Target target = targets.get((int) (cases % targets.size()));
        worker.begin(target.name() + " " + cases / targets.size());
        runCase(target, cases / targets.size());
      }

      engine.close();
      stock.destroy();
    }).await(() -> {});
  }

  /** A target that refused its valid bytes would refuse every mutation too, and prove nothing. */
  private void checkValid(Targets.Target target, byte[] valid) {
    try {
      Jca.destroy(target.attempt().run(valid.clone()));
    } catch (Exception e) {
      if (target.kind() == Targets.Kind.AUTHENTICATED || !target.refusals().contains(e.getClass())) {
        report(target, -1, valid, "valid bytes are refused: " + Worker.trace(e));
      }
    }
  }

  private void runCase(Targets.Target target, long number) {
    Random random = new Random(seed * 31 + target.name().hashCode() * 1_000_003L + number);
    byte[] input = new Mutator(random).mutant(target.valid());
    long refusedBefore = refused;
    long best = Long.MAX_VALUE;

    // The slowest case so far is repeated, because the machine may have been busy. It counts once.
    for (int tries = 0; tries < 3; tries++) {
      refused = refusedBefore;
      long start = System.nanoTime();
      attempt(target, number, input);
      best = Math.min(best, System.nanoTime() - start);
      if (best <= slowestNanos || target.kind() == Targets.Kind.SLOW) {
        return;
      }
    }
    slowest = target.name() + ", case " + number;
    slowestNanos = best;
  }

  private void attempt(Targets.Target target, long number, byte[] input) {
    try {
      Object result = target.attempt().run(input.clone());
      if (target.kind() == Targets.Kind.AUTHENTICATED && (result instanceof Key || Boolean.TRUE.equals(result))) {
        report(target, number, input, "changed bytes are accepted");
      }
      Jca.destroy(result);
    } catch (Exception | Error e) {
      refused++;
      if (!target.refusals().contains(e.getClass())) {
        report(target, number, input, "not documented: " + Worker.trace(e));
      } else if (Stream.iterate(e, Objects::nonNull, Throwable::getCause).anyMatch(this::isDefect)) {
        report(target, number, input, "an unexpected refusal of the engine: " + Worker.trace(e));
      }
    }
  }

  private boolean isDefect(Throwable cause) {
    return cause instanceof HsmException refusal && Arrays.stream(codes).noneMatch(code -> code == refusal.code())
        || String.valueOf(cause.getMessage()).contains("defect of hsmbridge");
  }

  private void report(Targets.Target target, long number, byte[] input, String problem) {
    String prefix = target.name() + ": ";
    if (problems.stream().filter(known -> known.startsWith(prefix)).count() < MAX_PROBLEMS_PER_TARGET) {
      String hex = HexFormat.of().formatHex(input, 0, Math.min(input.length, MAX_BYTES_SHOWN));
      problems.add(prefix + "case " + number + ", " + input.length + " bytes " + hex + ": " + problem);
    }
  }
}
