package io.hsmbridge.software;

import java.security.AlgorithmParameters;
import java.security.KeyFactory;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.ProviderException;
import java.security.SecureRandom;
import java.security.Security;
import java.util.Arrays;
import java.util.stream.Stream;
import javax.crypto.Cipher;
import javax.crypto.NoSuchPaddingException;

/** Algorithms of the JVM's other providers, never of this one. */
public final class Software {

  private Software() {}

  /** Returns a digest; this can also be called while the JDK makes its list of providers. */
  public static MessageDigest digest(String algorithm) {
    return SoftwareOnlyThreads.marked(
        () -> {
          try {
            return MessageDigest.getInstance(algorithm);
          } catch (NoSuchAlgorithmException e) {
            throw new ProviderException(e.getMessage(), e);
          }
        });
  }

  /** Returns a factory whose keys are not in the HSM. */
  public static KeyFactory keyFactory(String algorithm) throws NoSuchAlgorithmException {
    return KeyFactory.getInstance(algorithm, provider("KeyFactory", algorithm));
  }

  /** Returns what reads and writes the parameters of an algorithm. */
  public static AlgorithmParameters parameters(String algorithm) throws NoSuchAlgorithmException {
    return AlgorithmParameters.getInstance(algorithm, provider("AlgorithmParameters", algorithm));
  }

  /** Tells whether another provider has an algorithm, or a cipher the whole transformation. */
  public static boolean has(String type, String algorithm) {
    return type.equals("Cipher")
        ? others(Security.getProviders()).anyMatch(provider -> hasCipher(provider, algorithm))
        : others(Security.getProviders(type + "." + algorithm)).findAny().isPresent();
  }

  /** Providers can combine a transformation from parts, so their lists of services do not show all. */
  private static boolean hasCipher(Provider provider, String transformation) {
    try {
      return Cipher.getInstance(transformation, provider) != null;
    } catch (NoSuchAlgorithmException | NoSuchPaddingException | SecurityException e) {
      return false;
    }
  }

  public static void nextBytes(byte[] bytes) {
    Random.SOURCE.nextBytes(bytes);
  }

  /** Loaded when it is first needed, which is rare. */
  private static final class Random {

    static final SecureRandom SOURCE = source();

    private static SecureRandom source() {
      Provider.Service service =
          others(Security.getProviders())
              .flatMap(provider -> provider.getServices().stream())
              .filter(one -> one.getType().equals("SecureRandom"))
              .findFirst()
              .orElseThrow(() -> new ProviderException("No provider of this JVM has random numbers in software."));
      try {
        return SecureRandom.getInstance(service.getAlgorithm(), service.getProvider());
      } catch (NoSuchAlgorithmException e) {
        throw new ProviderException(e);
      }
    }
  }

  private static Provider provider(String type, String algorithm) throws NoSuchAlgorithmException {
    return others(Security.getProviders(type + "." + algorithm))
        .findFirst()
        .orElseThrow(
            () ->
                new NoSuchAlgorithmException(
                    "No provider of this JVM has the " + type + " " + algorithm + " in software."));
  }

  private static Stream<Provider> others(Provider[] found) {
    return found == null ? Stream.empty() : Arrays.stream(found).filter(one -> !(one instanceof OwnProvider));
  }
}
