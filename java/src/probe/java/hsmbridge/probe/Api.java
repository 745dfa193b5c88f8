package hsmbridge.probe;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.concurrent.Callable;

/**
 * The classes of a provider's jar, by their names below {@code com.amazonaws.cloudhsm.jce}.
 *
 * <p>A call finds its method as a compiler would, so another return type or a boxed parameter does
 * no harm. What the jar lacks gives a {@link ReflectiveOperationException}.
 */
public record Api(ClassLoader loader) {

  private static final String PACKAGE = "com.amazonaws.cloudhsm.jce.";

  public Class<?> type(String name) throws ClassNotFoundException {
    return Class.forName(PACKAGE + name, true, loader);
  }

  public Object constant(String type, String name) throws ReflectiveOperationException {
    return type(type).getField(name).get(null);
  }

  public Object create(String type, Object... arguments) throws Exception {
    for (Constructor<?> constructor : type(type).getConstructors()) {
      if (fit(constructor.getParameterTypes(), arguments)) {
        return unwrapped(() -> constructor.newInstance(arguments));
      }
    }
    throw new NoSuchMethodException("a constructor of " + type);
  }

  /** Calls a method of an object, or a static method of a {@link Class}. */
  public static Object call(Object target, String name, Object... arguments) throws Exception {
    Class<?> type = target instanceof Class<?> named ? named : target.getClass();
    for (Method method : type.getMethods()) {
      if (method.getName().equals(name) && fit(method.getParameterTypes(), arguments)) {
        method.trySetAccessible();
        return unwrapped(() -> method.invoke(target, arguments));
      }
    }
    throw new NoSuchMethodException(type.getSimpleName() + "." + name);
  }

  private static boolean fit(Class<?>[] parameters, Object[] arguments) {
    boolean fit = parameters.length == arguments.length;
    for (int each = 0; fit && each < parameters.length; each++) {
      boolean isNumber = parameters[each] == int.class || parameters[each] == long.class;
      fit =
          parameters[each].isInstance(arguments[each])
              || isNumber && arguments[each] instanceof Integer;
    }
    return fit;
  }

  private static Object unwrapped(Callable<Object> call) throws Exception {
    try {
      return call.call();
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw (Exception) e.getCause();
    }
  }
}
