import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Collectors;

/**
 * Prints the public classes of a jar below com.amazonaws.cloudhsm: a class, a tab and one member in each line.
 *
 * <p>It initialises no class, so no code of the jar runs. A class that cannot be loaded gets the member "?".
 */
public class ListClasses {

  private static final String PACKAGE = "com.amazonaws.cloudhsm.";

  public static void main(String[] arguments) throws Exception {
    URL[] place = {Path.of(arguments[0]).toUri().toURL()};
    try (JarFile jar = new JarFile(arguments[0]);
        URLClassLoader loader = new URLClassLoader(place, ClassLoader.getPlatformClassLoader())) {
      List<String> files = jar.stream().map(JarEntry::getName).filter(name -> name.endsWith(".class")).toList();
      for (String file : files) {
        String name = file.replaceFirst("[.]class$", "").replace('/', '.');
        if (name.startsWith(PACKAGE)) {
          describe(name, loader).forEach(member -> System.out.println(name + "\t" + member));
        }
      }
    }
  }

  private static Set<String> describe(String name, ClassLoader loader) {
    try {
      Class<?> type = Class.forName(name, false, loader);
      return isPublic(type) ? members(type) : Set.of();
    } catch (ClassNotFoundException | LinkageError e) {
      return Set.of("?");
    }
  }

  private static boolean isPublic(Class<?> type) {
    Class<?> outer = type.getEnclosingClass();
    return Modifier.isPublic(type.getModifiers()) && (outer == null || isPublic(outer));
  }

  /** Includes inherited members, wherever they are declared, but not those that a supertype of the JDK has too. */
  private static Set<String> members(Class<?> type) {
    Set<String> members = new TreeSet<>();
    if (type.isInterface()) {
      members.add("is an interface");
    } else if (type.isEnum()) {
      members.add("is an enum");
    } else {
      members.add("is a class");
    }

    Set<String> ofJdk = new HashSet<>();
    for (Class<?> supertype : supertypes(type)) {
      boolean isOfJdk = supertype.getClassLoader() != type.getClassLoader();
      if (isOfJdk) {
        Arrays.stream(supertype.getMethods()).forEach(method -> ofJdk.add(method.getName() + parameters(method)));
      }
      if (isPublic(supertype) && (isOfJdk || supertype.getName().startsWith(PACKAGE))) {
        members.add("is a " + name(supertype));
      }
    }

    for (Executable constructor : type.getConstructors()) {
      members.add("new" + parameters(constructor) + exceptions(constructor));
    }
    for (Method method : type.getMethods()) {
      String call = method.getName() + parameters(method);
      if (!ofJdk.contains(call) || Modifier.isStatic(method.getModifiers()) && isOwn(method, type)) {
        members.add(prefix(method.getModifiers()) + name(method.getReturnType()) + " " + call + exceptions(method));
      }
    }
    for (Field field : type.getFields()) {
      members.add(prefix(field.getModifiers()) + name(field.getType()) + " " + field.getName());
    }
    return members;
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
    return Arrays.stream(member.getParameterTypes()).map(ListClasses::name).collect(Collectors.joining(", ", "(", ")"));
  }

  /** Lists the checked exceptions: the others make no difference to a compiler. */
  private static String exceptions(Executable member) {
    List<String> checked =
        Arrays.stream(member.getExceptionTypes())
            .filter(each -> !RuntimeException.class.isAssignableFrom(each) && !Error.class.isAssignableFrom(each))
            .map(ListClasses::name)
            .sorted()
            .toList();
    return checked.isEmpty() ? "" : " throws " + String.join(", ", checked);
  }

  private static String name(Class<?> type) {
    return type.getTypeName().replaceFirst("^java[.]lang[.](?=[A-Z])", "");
  }
}
