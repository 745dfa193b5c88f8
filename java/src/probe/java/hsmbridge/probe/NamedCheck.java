package hsmbridge.probe;

import java.io.IOException;
import java.lang.reflect.Constructor;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** A check with its description. */
record NamedCheck(String name, Fact fact, Check check) {

  private static final String PACKAGE = "hsmbridge.probe.checks.";

  /** Returns all checks, in the order in which they run. */
  static List<NamedCheck> all() throws IOException, ReflectiveOperationException {
    List<NamedCheck> checks = new ArrayList<>();
    for (String name : OwnJar.classesIn(OwnJar.file(), PACKAGE.replace('.', '/'))) {
      if (name.matches("\\w+")) {
        Class<? extends Check> type = Class.forName(PACKAGE + name).asSubclass(Check.class);
        Constructor<? extends Check> constructor = type.getDeclaredConstructor();
        constructor.setAccessible(true);
        checks.add(new NamedCheck(name, type.getAnnotation(Fact.class), constructor.newInstance()));
      }
    }
    checks.sort(Comparator.comparing(each -> each.fact().last()));
    return checks;
  }
}
