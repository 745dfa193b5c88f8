package io.hsmbridge.speed;

/**
 * {@link Speed} for {@code make profile}: an operation with the prefix {@code engine:} calls the
 * engine without JCA. Both kinds run in one JVM, because two JVMs differ by more than JCA's time.
 */
public final class Layers {

  private static final String ENGINE = "engine:";

  private Layers() {}

  public static void main(String[] args) throws Exception {
    Contender contender = Contender.create(args[0], null);
    EngineOperations engine = new EngineOperations();

    Speed.runBatches(
        (name, size) ->
            name.startsWith(ENGINE)
                ? engine.create(name.substring(ENGINE.length()), size)
                : JcaOperations.create(name, contender, size));
  }
}
