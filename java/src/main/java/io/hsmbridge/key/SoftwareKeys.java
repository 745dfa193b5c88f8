package io.hsmbridge.key;

import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.software.Software;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import javax.crypto.SecretKey;

/** Imports keys from Java's memory into the HSM. */
public final class SoftwareKeys {

  /** The types of private and public keys by the names of their algorithms, in any letter case. */
  public static final Map<String, Long> PAIR_TYPES = pairTypes();

  private static final String NO_KEY =
      "No key was given, perhaps because the keystore has none with that alias; see `hsmbridge keys`";

  private static Map<String, Long> pairTypes() {
    Map<String, Long> types = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    types.put("RSA", Attributes.TYPE_RSA);
    types.put("EC", Attributes.TYPE_EC);
    types.put("ECDSA", Attributes.TYPE_EC);
    types.put("EdDSA", Attributes.TYPE_EC_EDWARDS);
    types.put("Ed25519", Attributes.TYPE_EC_EDWARDS);
    for (String name : MldsaSet.keyAlgorithms()) {
      types.put(name, Attributes.TYPE_ML_DSA);
    }
    return Collections.unmodifiableMap(types);
  }

  private SoftwareKeys() {}

  /**
   * Imports a key as a session key. A {@code KEY_TYPE} in the attributes overrides the key's
   * algorithm.
   */
  public static long importKey(Engine engine, Key key, Map<String, Object> attributes)
      throws InvalidKeyException {
    return importKey(engine::importKey, key, attributes);
  }

  /**
   * Like {@link #importKey(Engine, Key, Map)}, for one operation; refused if implicit import is
   * switched off.
   */
  public static long importForUse(Engine engine, Key key, Map<String, Object> attributes)
      throws InvalidKeyException {
    return importKey(engine::importForUse, key, attributes);
  }

  /** Lets the engine check a key as it does for an import. */
  public static void check(Engine engine, Key key) throws InvalidKeyException {
    ToLongFunction<Map<String, Object>> checker =
        template -> {
          engine.checkImport(template);
          return 0;
        };
    importKey(checker, key, Map.of());
  }

  private static long importKey(
      ToLongFunction<Map<String, Object>> importer, Key key, Map<String, Object> attributes)
      throws InvalidKeyException {
    Map<String, Object> template = new HashMap<>(attributes);
    template.put(Attributes.TOKEN, false);
    if (!template.containsKey(Attributes.KEY_TYPE)) {
      template.put(Attributes.KEY_TYPE, type(key));
    }

    if (key instanceof PublicKey) {
      template.put(Attributes.CLASS, Attributes.CLASS_PUBLIC_KEY);
      template.put(Attributes.PUBLIC_KEY_INFO, publicInfo(key, template.get(Attributes.KEY_TYPE)));
      return importer.applyAsLong(template);
    }
    if (key instanceof PrivateKey) {
      template.put(Attributes.CLASS, Attributes.CLASS_PRIVATE_KEY);
      return importSecret(importer, template, Attributes.PRIVATE_KEY_INFO, encoding(key, "PKCS#8"));
    }
    if (key instanceof SecretKey) {
      template.put(Attributes.CLASS, Attributes.CLASS_SECRET_KEY);
      return importSecret(importer, template, Attributes.VALUE, encoding(key, "RAW"));
    }
    throw Refusal.ofAnyProvider(
        new InvalidKeyException("A key must be public, private or secret."));
  }

  private static long importSecret(
      ToLongFunction<Map<String, Object>> importer,
      Map<String, Object> template,
      String name,
      byte[] value) {
    template.put(name, value);
    try {
      return importer.applyAsLong(template);
    } finally {
      Arrays.fill(value, (byte) 0);
    }
  }

  /**
   * Describes a key for the end of a message, such as "a private RSA key"; for null, adds a hint.
   */
  public static String describe(Key key) {
    return key == null ? "null. " + NO_KEY : "a " + kind(key);
  }

  static String kind(Key key) {
    if (key instanceof PublicKey) {
      return "public " + key.getAlgorithm() + " key";
    }
    if (key instanceof PrivateKey) {
      return "private " + key.getAlgorithm() + " key";
    }
    return "secret " + key.getAlgorithm() + " key";
  }

  /**
   * Returns whether a key's algorithm is the object identifier of an AES mode, as in BouncyCastle's
   * CMS.
   */
  public static boolean isAesNumber(String algorithm) {
    return algorithm != null && algorithm.startsWith("2.16.840.1.101.3.4.1.");
  }

  private static long type(Key key) throws InvalidKeyException {
    String name = key == null ? "" : String.valueOf(key.getAlgorithm());
    Long type = PAIR_TYPES.containsKey(name) ? PAIR_TYPES.get(name) : secretType(name);
    if (type == null) {
      String message =
          "The HSM cannot hold a key for "
              + name
              + ". Choose an algorithm that it has, such as RSA or AES"
              + " (-keyalg in keytool), or keep this in a keystore of the type PKCS12.";
      if (key != null) {
        throw Refusal.attach(
            "unsupported-key", name, importOf(key), new InvalidKeyException(message));
      }
      throw Refusal.ofAnyProvider(new InvalidKeyException(message));
    }
    return type;
  }

  /** A program handles the refusal of a type if it imports the same value as another. */
  private static Work importOf(Key key) {
    byte[] value = key.getEncoded();
    if (value == null) {
      return Work.NONE;
    }

    Work work = Work.importOf(value);
    Arrays.fill(value, (byte) 0);
    return work;
  }

  private static Long secretType(String name) {
    String upper = name.toUpperCase(Locale.ROOT);
    if (upper.equals("AES") || isAesNumber(name)) {
      return Attributes.TYPE_AES;
    }
    if (upper.equals("DESEDE") || upper.equals("TRIPLEDES")) {
      return Attributes.TYPE_DES3;
    }
    return upper.equals("GENERICSECRET") || upper.startsWith("HMAC")
        ? Attributes.TYPE_GENERIC_SECRET
        : null;
  }

  private static byte[] publicInfo(Key key, Object type) throws InvalidKeyException {
    byte[] info = encoding(key, "X.509");
    return Long.valueOf(Attributes.TYPE_ML_DSA).equals(type)
        ? MldsaEncoding.withoutNull(info)
        : info;
  }

  /**
   * Returns the key's encoding; if that is of another format, or missing, the JDK converts the key.
   */
  private static byte[] encoding(Key key, String format) throws InvalidKeyException {
    byte[] encoded = format.equalsIgnoreCase(key.getFormat()) ? key.getEncoded() : null;
    if (encoded == null && !(key instanceof SecretKey) && !(key instanceof HsmKey)) {
      encoded = encodeWithJdk(key);
    }
    if (encoded == null) {
      throw Refusal.ofAnyProvider(
          new InvalidKeyException(
              "The " + kind(key) + " cannot be imported: it has no " + format + " encoding."));
    }
    return encoded;
  }

  /** Returns the JDK's encoding of an asymmetric key, or null if the JDK cannot convert the key. */
  private static byte[] encodeWithJdk(Key key) {
    try {
      return Software.keyFactory(key.getAlgorithm()).translateKey(key).getEncoded();
    } catch (GeneralSecurityException | RuntimeException e) {
      return null;
    }
  }
}
