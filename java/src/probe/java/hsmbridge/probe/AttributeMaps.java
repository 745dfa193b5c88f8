package hsmbridge.probe;

import java.nio.charset.StandardCharsets;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Map;
import java.util.stream.Stream;

/** Builds AWS's maps of attributes from their names, whichever way AWS has declared the classes. */
record AttributeMaps(Api api) {

  private static final String PACKAGE = "provider.attributes.";

  /** Returns a {@code KeyAttributesMap}. */
  AlgorithmParameterSpec of(Map<String, ?> attributes) throws Exception {
    Object map = api.create(PACKAGE + "KeyAttributesMap");
    for (Map.Entry<String, ?> each : attributes.entrySet()) {
      put(map, each.getKey(), each.getValue());
    }
    return (AlgorithmParameterSpec) map;
  }

  /** Returns a {@code KeyPairAttributesMap}. */
  AlgorithmParameterSpec ofPair(Map<String, ?> ofPublic, Map<String, ?> ofPrivate)
      throws Exception {
    Object builder = api.create(PACKAGE + "KeyPairAttributesMapBuilder");
    builder = Api.call(builder, "withPublic", of(ofPublic));
    builder = Api.call(builder, "withPrivate", of(ofPrivate));
    return (AlgorithmParameterSpec) Api.call(builder, "build");
  }

  /** Returns the value of an attribute, such as {@code KeyType} and {@code MLDSA}. */
  Object constant(String type, String name) throws ReflectiveOperationException {
    return api.constant(PACKAGE + type, name);
  }

  /** It is not known in which of two packages AWS has this class. */
  Object mlDsaAlgorithm(String set) throws ReflectiveOperationException {
    try {
      return api.constant("jni.MldsaAlgorithm", set);
    } catch (ClassNotFoundException e) {
      return constant("MldsaAlgorithm", set);
    }
  }

  /** Older clients have no IDs. */
  boolean hasIds() throws ClassNotFoundException {
    return Stream.of(api.type(PACKAGE + "KeyAttribute").getFields())
        .anyMatch(field -> field.getName().equals("ID"));
  }

  private void put(Object map, String name, Object value) throws Exception {
    Object attribute = constant("KeyAttribute", name);
    try {
      Api.call(map, "put", attribute, value);
    } catch (Exception e) {
      // It is not known whether AWS takes an ID as bytes or as text.
      if (!(name.equals("ID") && value instanceof byte[] id)) {
        throw e;
      }
      Api.call(map, "put", attribute, new String(id, StandardCharsets.US_ASCII));
    }
  }
}
