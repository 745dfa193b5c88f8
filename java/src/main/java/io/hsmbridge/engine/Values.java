package io.hsmbridge.engine;

import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.text.Quoting;
import java.math.BigInteger;
import java.util.Map;

/** Reads typed values out of an attribute map that the engine returned. */
public final class Values {

  private Values() {}

  public static long number(Map<String, Object> attributes, String name) {
    return require(attributes, name, Long.class);
  }

  public static boolean flag(Map<String, Object> attributes, String name) {
    return require(attributes, name, Boolean.class);
  }

  /** Reads a text, which is empty if the map has none. */
  public static String text(Map<String, Object> attributes, String name) {
    return attributes.get(name) == null ? "" : require(attributes, name, String.class);
  }

  public static byte[] bytes(Map<String, Object> attributes, String name) {
    return require(attributes, name, byte[].class);
  }

  /** Reads an unsigned big-endian integer. */
  public static BigInteger integer(Map<String, Object> attributes, String name) {
    return new BigInteger(1, bytes(attributes, name));
  }

  private static <T> T require(Map<String, Object> attributes, String name, Class<T> type) {
    Object value = attributes.get(name);
    if (!type.isInstance(value)) {
      throw Refusal.malfunction(
          new InternalException(
              "The engine returned "
                  + Quoting.type(value)
                  + " for the attribute "
                  + name
                  + ", not "
                  + type.getSimpleName()
                  + ".",
              null));
    }
    return type.cast(value);
  }
}
