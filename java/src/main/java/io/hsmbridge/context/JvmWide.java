package io.hsmbridge.context;

import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Values that exist once in a JVM, although Quarkus and plug-in systems load this jar several
 * times. The copy in the outermost class loader holds them, so their types must be the JDK's.
 */
public final class JvmWide {

  private static final Map<String, Object> OWN_VALUES = new ConcurrentHashMap<>();
  private static final Map<String, Object> VALUES = field(JvmWide.class, "OWN_VALUES");

  private JvmWide() {}

  /** Returns the value of a name; the first call in this JVM creates it. */
  @SuppressWarnings("unchecked")
  public static <T> T value(String name, Supplier<T> first) {
    return (T) VALUES.computeIfAbsent(name, unused -> first.get());
  }

  /**
   * Returns a static field of the outermost copy of a class. This is for values with code of their
   * own, because an inner class loader may be closed while others still use them.
   */
  @SuppressWarnings("unchecked")
  public static <T> T field(Class<?> type, String name) {
    try {
      Field field = outermostCopy(type).getDeclaredField(name);
      field.setAccessible(true);
      return (T) field.get(null);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(
          "This JVM has two versions of hsmbridge's jar. Put only one on its class paths.", e);
    }
  }

  private static Class<?> outermostCopy(Class<?> type) {
    Deque<ClassLoader> loaders = new ArrayDeque<>();
    addWithParents(loaders, type.getClassLoader());
    addWithParents(loaders, Thread.currentThread().getContextClassLoader());
    addWithParents(loaders, ClassLoader.getSystemClassLoader());

    for (ClassLoader loader : loaders) {
      try {
        return Class.forName(type.getName(), false, loader);
      } catch (ClassNotFoundException e) {
        continue;
      }
    }
    return type;
  }

  private static void addWithParents(Deque<ClassLoader> loaders, ClassLoader innermost) {
    for (ClassLoader each = innermost; each != null; each = each.getParent()) {
      loaders.addFirst(each);
    }
  }
}
