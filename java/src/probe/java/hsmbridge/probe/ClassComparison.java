package hsmbridge.probe;

import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The differences between the public classes of AWS's jar and hsmbridge's. An entry is the name of
 * a class, or {@code CLASS: MEMBER} if both jars have the class.
 *
 * @param doNotLink those of AWS's members for which hsmbridge has the name, with another signature
 * @param unreadable classes of AWS's jar that need another jar, or a newer JDK
 */
record ClassComparison(
    List<String> doNotLink, List<String> onlyAws, List<String> onlyOurs, List<String> unreadable) {

  /** Compares a jar with hsmbridge's. It runs no code of either. */
  static ClassComparison of(Path jar) throws Stop, IOException {
    Map<String, Set<String>> theirs;
    try (URLClassLoader loader = Client.loaderOf(jar)) {
      theirs = PublicClasses.of(OwnJar.classesIn(jar, ""), loader);
    } catch (IOException e) {
      throw new Stop(jar + " cannot be read as a jar. Name AWS's jar with --jar FILE.");
    }
    if (theirs.isEmpty()) {
      throw new Stop(
          jar + " has no class of com.amazonaws.cloudhsm. Name AWS's jar with --jar FILE.");
    }

    Map<String, Set<String>> ours;
    try (URLClassLoader loader = OwnJar.loaderOfHsmbridge()) {
      ours = PublicClasses.of(OwnJar.classesIn(OwnJar.file(), OwnJar.HSMBRIDGE), loader);
    }

    List<String> unreadable =
        theirs.keySet().stream()
            .filter(name -> theirs.get(name).contains(PublicClasses.UNREADABLE))
            .toList();
    unreadable.forEach(theirs::remove);
    unreadable.forEach(ours::remove);
    return new ClassComparison(
        doNotLink(theirs, ours), surplus(theirs, ours), surplus(ours, theirs), unreadable);
  }

  boolean hasDifferences() {
    return !onlyAws.isEmpty() || !onlyOurs.isEmpty() || !unreadable.isEmpty();
  }

  String summary() {
    String numbers =
        "Public classes and members: %d with another signature, %d only in AWS's jar, %d only in hsmbridge's."
            .formatted(doNotLink.size(), onlyAws.size(), onlyOurs.size());
    return unreadable.isEmpty() ? numbers : numbers + " Not compared: " + unreadable.size() + ".";
  }

  /** Returns what the first jar has and the second lacks. */
  private static List<String> surplus(
      Map<String, Set<String>> one, Map<String, Set<String>> other) {
    List<String> found = new ArrayList<>();
    for (String name : one.keySet()) {
      if (other.containsKey(name)) {
        one.get(name).stream()
            .filter(member -> !other.get(name).contains(member))
            .forEach(member -> found.add(name + ": " + member));
      } else {
        found.add(name);
      }
    }
    return found;
  }

  private static List<String> doNotLink(
      Map<String, Set<String>> theirs, Map<String, Set<String>> ours) {
    List<String> found = new ArrayList<>();
    for (String name : theirs.keySet()) {
      List<String> ofAws = linked(theirs.get(name));
      List<String> own = linked(ours.getOrDefault(name, Set.of()));
      for (String member : ofAws) {
        List<String> similar =
            own.stream()
                .filter(each -> !ofAws.contains(each) && nameOf(each).equals(nameOf(member)))
                .toList();
        if (!own.contains(member) && !similar.isEmpty()) {
          found.add(name + ": " + member + "; hsmbridge has " + String.join(" and ", similar));
        }
      }
    }
    return found;
  }

  /** Returns members as the JVM links them: without their exceptions. */
  private static List<String> linked(Set<String> members) {
    return members.stream().map(member -> member.replaceFirst(" throws .*", "")).toList();
  }

  /** Returns the name of a member. A call through an interface does not link to a class. */
  private static String nameOf(String member) {
    if (PublicClasses.KINDS.contains(member)) {
      return "";
    }
    return member.replaceFirst("[(].*", "").replaceFirst(".* ", "");
  }
}
