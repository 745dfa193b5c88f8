package io.hsmbridge.run;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The cluster and the client that {@code hsmbridge.properties} or an annotation describes. Tests
 * with equal shapes can share an HSM. An empty value is not named; {@code hsmbridge temporary}
 * checks the others.
 *
 * @param asAws the level of the strict mode; if it is empty, {@code HSMBRIDGE_AS_AWS} decides
 */
public record Shape(
    String asAws, String hsmType, String mode, String hsms, List<Path> twin, Switches switches) {

  /** The shape that names nothing. */
  public static final Shape DEFAULT = new Shape("", "", "", "", List.of(), Switches.NONE);

  public Shape {
    hsmType = hsmType.toLowerCase(Locale.ROOT);
    mode = mode.toLowerCase(Locale.ROOT).replace('_', '-');
    twin = twin.stream().map(Path::toAbsolutePath).toList();
  }

  /** Returns this shape with all that another one names. */
  public Shape overriddenBy(Shape other) {
    return new Shape(
        other.asAws,
        other.hsmType.isEmpty() ? hsmType : other.hsmType,
        other.mode.isEmpty() ? mode : other.mode,
        other.hsms.isEmpty() ? hsms : other.hsms,
        other.twin.isEmpty() ? twin : other.twin,
        switches.then(other.switches));
  }

  /** Returns whether this names a type, a mode, a number of HSMs or a twin. */
  public boolean namesCluster() {
    return !(hsmType.isEmpty() && mode.isEmpty() && hsms.isEmpty() && twin.isEmpty());
  }

  /** Returns the options of {@code hsmbridge temporary}. */
  public List<String> options() {
    List<String> options = new ArrayList<>();
    if (!asAws.isEmpty()) {
      options.add("--as-aws=" + asAws);
    }
    if (!hsmType.isEmpty()) {
      options.add("--hsm-type=" + hsmType);
    }
    if (!mode.isEmpty()) {
      options.add("--mode=" + mode);
    }
    if (!hsms.isEmpty()) {
      options.add("--hsms=" + hsms);
    }
    twin.forEach(path -> options.add("--twin=" + path));
    return options;
  }
}
