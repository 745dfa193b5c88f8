package io.hsmbridge.caller;

import java.util.Map;

/**
 * Where a call has come from. Only the engine's report makes a sentence of it.
 *
 * @param fields those of {@code Place} in {@code bridge/engine/findings/places.py} that are not
 *     empty. All values are of the JDK's classes, so that a server's threads keep no class loader.
 */
public record Place(Map<String, Object> fields) {

  public static final Place NOWHERE = new Place(Map.of());

  /** Copies the fields. */
  public Place {
    fields = Map.copyOf(fields);
  }

  /** Returns whether nothing is known. */
  public boolean isEmpty() {
    return fields.isEmpty();
  }
}
