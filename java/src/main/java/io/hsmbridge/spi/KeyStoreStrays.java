package io.hsmbridge.spi;

import io.hsmbridge.finding.Refusal;
import io.hsmbridge.text.Quoting;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Finds and explains the entries that keytool has left in a keystore file when it was used without
 * {@code -storetype CloudHSM}. Their names are plain, where ours are hexadecimal.
 */
final class KeyStoreStrays {

  /**
   * DER of the PKCS#12 type keyBag, 1.2.840.113549.1.12.10.1.1: a key in clear, which the JDK
   * ignores.
   */
  private static final String KEY_BAG =
      "\u0006\u000b\u002a\u0086\u0048\u0086\u00f7\r\u0001\u000c\n\u0001\u0001";

  private static final String CAUSE = "keytool was used on it without -storetype CloudHSM";

  /** One command reads its file several times. */
  private static final Set<String> PRINTED = ConcurrentHashMap.newKeySet();

  private final KeyStore file;
  private final byte[] content;
  private final char[] password;
  private final List<String> names;

  KeyStoreStrays(KeyStore file, byte[] content, char[] password) throws KeyStoreException {
    this.file = file;
    this.content = content;
    this.password = password;
    this.names = Collections.list(file.aliases()).stream().sorted().toList();
  }

  /** Refuses a file that has a key entry with a plain name. */
  void refuseKeys() throws IOException, KeyStoreException {
    List<String> keys = new ArrayList<>();
    for (String name : names) {
      if (file.isKeyEntry(name) && !isOwnName(name)) {
        keys.add(name);
      }
    }
    if (keys.isEmpty() && !new String(content, StandardCharsets.ISO_8859_1).contains(KEY_BAG)) {
      return;
    }

    throw Refusal.ofThisProvider(
        "a keystore file with private keys", new IOException(explain(keys)));
  }

  private String explain(List<String> keys) throws KeyStoreException {
    for (String name : keys) {
      Optional<String> before = KeyStoreMarks.writtenName(file, name, password);
      if (before.isPresent() && !file.containsAlias(before.get())) {
        return renamed(name, before.get());
      }
    }

    String rule =
        "This PKCS#12 file holds private keys, but those of a CloudHSM keystore are in the HSM."
            + " Move the keys into the HSM with `hsmbridge import FILE`.";
    if (keys.isEmpty()) {
      return rule;
    }
    if (KeyStoreMarks.areIn(content, password)) {
      return "The keystore file has keys that are not in the HSM, because "
          + CAUSE
          + ": "
          + quoted(keys)
          + ". "
          + moveOut(keys)
          + " If they belong in the HSM, then run `hsmbridge import strays.p12 --keystore FILE`.";
    }
    return rule + " If it is a CloudHSM keystore file, " + CAUSE + ". " + moveOut(keys);
  }

  private static String moveOut(List<String> keys) {
    List<String> steps = new ArrayList<>();
    for (String name : keys) {
      steps.add(
          "-importkeystore -srckeystore FILE -srcalias "
              + Quoting.forShell(name)
              + " -destkeystore strays.p12");
      steps.add(delete(name));
    }
    return "Move them to a file of their own " + withKeytool(steps);
  }

  /**
   * Returns by name the certificates that would hide an entry, because they have its alias. Prints
   * a warning for each, and for a chain that has lost its first certificate.
   */
  Map<String, Certificate> certificates() throws KeyStoreException {
    Map<String, String> own =
        new TreeMap<>(String.CASE_INSENSITIVE_ORDER); // the JDK drops the case
    names.stream()
        .filter(KeyStoreStrays::isOwnName)
        .forEach(name -> own.put(KeyStoreFile.decode(name), name));

    Map<String, Certificate> found = new TreeMap<>();
    for (String name : names) {
      if (name.matches("[0-9a-f]+[.]1")) {
        warnIfRenamed(name.substring(0, name.indexOf('.')));
      } else if (!isOwnName(name)
          && own.containsKey(name)
          && file.getCertificate(own.get(name)) != null) {
        found.put(name, file.getCertificate(name));
        if (!file.getCertificate(name).equals(file.getCertificate(own.get(name)))) {
          warn(hiding(name, KeyStoreFile.decode(own.get(name))));
        }
      }
    }
    return found;
  }

  private static String hiding(String name, String alias) {
    String saved = "stray-%s.pem".formatted(name.replaceAll("[^\\w.-]", "_"));
    String export =
        "-exportcert -rfc -alias %s -file %s -keystore FILE"
            .formatted(Quoting.forShell(name), saved);
    return "The keystore file has a second certificate for "
        + quoted(List.of(alias))
        + ", because "
        + CAUSE
        + ". That certificate is not used. Move it to a file of its own "
        + withKeytool(List.of(export, delete(name)))
        + " If it is a CA's reply, append the CA's certificates to that file. Then run `hsmbridge keytool"
        + " -importcert -noprompt -alias "
        + Quoting.forShell(alias)
        + " -file "
        + saved
        + " -keystore FILE -storetype CloudHSM`.";
  }

  /** Looks for the first certificate of a chain that is stored as NAME, NAME.1 and so on. */
  private void warnIfRenamed(String first) throws KeyStoreException {
    if (file.containsAlias(first)
        || !isOwnName(first)
        || !(file.getCertificate(first + ".1") instanceof X509Certificate issuer)) {
      return;
    }
    for (String name : names) {
      if (!isOwnName(name.replaceFirst("[.][0-9]+$", ""))
          && file.getCertificate(name) instanceof X509Certificate certificate
          && !certificate.equals(issuer)
          && certificate.getIssuerX500Principal().equals(issuer.getSubjectX500Principal())) {
        warn(renamed(name, first));
      }
    }
  }

  private static String renamed(String name, String before) {
    String undo =
        "-changealias -alias %s -destalias %s -keystore FILE"
            .formatted(Quoting.forShell(name), before);
    return "The keystore file has the entry for "
        + quoted(List.of(KeyStoreFile.decode(before)))
        + " under the name "
        + quoted(List.of(name))
        + ", because "
        + CAUSE
        + ". That has renamed no key in the HSM. Undo it "
        + withKeytool(List.of(undo));
  }

  private static boolean isOwnName(String name) {
    String alias = KeyStoreFile.decode(name);
    return !alias.equals(name) && KeyStoreFile.isText(alias);
  }

  private static String delete(String name) {
    return "-delete -alias " + Quoting.forShell(name) + " -keystore FILE";
  }

  private static String withKeytool(List<String> steps) {
    return steps.stream()
        .collect(
            Collectors.joining("`, then `keytool ", "with the JDK's keytool: `keytool ", "`."));
  }

  private static String quoted(List<String> names) {
    return names.stream()
        .map(name -> '"' + Quoting.printable(name) + '"')
        .collect(Collectors.joining(", "));
  }

  private static void warn(String text) {
    if (PRINTED.add(text)) {
      System.err.println("Warning: " + text);
    }
  }
}
