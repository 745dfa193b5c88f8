package hsmbridge.probe;

import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Lists the public classes below com.amazonaws.cloudhsm. It initialises none, so no code runs. */
final class PublicClasses {

  /** The only member of a class that cannot be loaded. */
  static final String UNREADABLE = "?";

  private static final String INTERFACE = "is an interface";
  private static final String ENUM = "is an enum";
  private static final String CLASS = "is a class";

  /** Each class has one of these among its members. */
  static final Set<String> KINDS = Set.of(INTERFACE, ENUM, CLASS);

  private static final String PACKAGE = "com.amazonaws.cloudhsm.";

  private PublicClasses() {}

  /** Returns the members of each public class among these, sorted. */
  static Map<String, Set<String>> of(List<String> names, ClassLoader loader) {
    Map<String, Set<String>> classes = new TreeMap<>();
    for (String name : names) {
      if (name.startsWith(PACKAGE)) {
        classes.put(name, describe(name, loader));
      }
    }
    classes.values().removeIf(Set::isEmpty);
    return classes;
  }

  private static Set<String> describe(String name, ClassLoader loader) {
    try {
      Class<?> type = Class.forName(name, false, loader);
      return isPublic(type) ? members(type) : Set.of();
    } catch (ClassNotFoundException | LinkageError e) {
      return Set.of(UNREADABLE);
    }
  }

  private static boolean isPublic(Class<?> type) {
    Class<?> outer = type.getEnclosingClass();
    return Modifier.isPublic(type.getModifiers()) && (outer == null || isPublic(outer));
  }

  /**
   * Includes inherited members, wherever they are declared, but not those that a supertype of the
   * JDK has too.
   */
  private static Set<String> members(Class<?> type) {
    Set<String> members = new TreeSet<>();
    if (type.isInterface()) {
      members.add(INTERFACE);
    } else if (type.isEnum()) {
      members.add(ENUM);
    } else {
      members.add(CLASS);
    }

    Set<String> ofJdk = new HashSet<>();
    for (Class<?> supertype : supertypes(type)) {
      boolean isOfJdk = supertype.getClassLoader() != type.getClassLoader();
      if (isOfJdk) {
        Arrays.stream(supertype.getMethods()).forEach(method -> ofJdk.add(call(method)));
      }
      if (isPublic(supertype) && (isOfJdk || supertype.getName().startsWith(PACKAGE))) {
        members.add("is a " + name(supertype));
      }
    }

    for (Executable constructor : type.getConstructors()) {
      members.add("new" + parameters(constructor) + exceptions(constructor));
    }
    for (Method method : type.getMethods()) {
      String call = call(method);
      if (!ofJdk.contains(call)
          || Modifier.isStatic(method.getModifiers()) && isOwn(method, type)) {
        members.add(prefix(method.getModifiers()) + call + exceptions(method));
      }
    }
    for (Field field : type.getFields()) {
      members.add(prefix(field.getModifiers()) + name(field.getType()) + " " + field.getName());
    }
    return members;
  }

  /** Includes the return type: a call of an override with a narrower one links only to that. */
  private static String call(Method method) {
    return name(method.getReturnType()) + " " + method.getName() + parameters(method);
  }

  private static boolean isOwn(Method method, Class<?> type) {
    return method.getDeclaringClass().getClassLoader() == type.getClassLoader();
  }

  private static Set<Class<?>> supertypes(Class<?> type) {
    Set<Class<?>> direct = new HashSet<>(List.of(type.getInterfaces()));
    if (type.getSuperclass() != null) {
      direct.add(type.getSuperclass());
    }

    Set<Class<?>> all = new HashSet<>(direct);
    direct.forEach(each -> all.addAll(supertypes(each)));
    return all;
  }

  private static String prefix(int modifiers) {
    return Modifier.isStatic(modifiers) ? "static " : "";
  }

  private static String parameters(Executable member) {
    return Arrays.stream(member.getParameterTypes())
        .map(PublicClasses::name)
        .collect(Collectors.joining(", ", "(", ")"));
  }

  /** Lists the checked exceptions: the others make no difference to a compiler. */
  private static String exceptions(Executable member) {
    List<String> checked =
        Arrays.stream(member.getExceptionTypes())
            .filter(
                each ->
                    !RuntimeException.class.isAssignableFrom(each)
                        && !Error.class.isAssignableFrom(each))
            .map(PublicClasses::name)
            .sorted()
            .toList();
    return checked.isEmpty() ? "" : " throws " + String.join(", ", checked);
  }

  private static String name(Class<?> type) {
    return type.getTypeName().replaceFirst("^java[.]lang[.](?=[A-Z])", "");
  }
}
