import com.android.apksig.KeyConfig;
import com.android.apksig.SignerEngine;
import com.android.apksig.kms.KmsSignerEngineProvider;
import java.security.NoSuchAlgorithmException;
import java.security.NoSuchProviderException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.spec.AlgorithmParameterSpec;
import java.util.ServiceLoader;

/**
 * Replaces apksig's {@code KeyConfig.Jca}, to sign APKs with an EC key. An RSA key does not need
 * it, but works with it too.
 *
 * <pre>
 * var signer = new ApkSigner.SignerConfig.Builder("release", HsmApkKey.of(key), chain).build();
 * </pre>
 *
 * <p>apksig finds this class as a service. Write its name, with your package, into the resource
 * {@code META-INF/services/com.android.apksig.kms.KmsSignerEngineProvider}.
 *
 * <p><b>Symptom:</b> signing with an EC key may fail with AWS. hsmbridge's finding is {@code
 * provider-by-key-ec}.
 *
 * <p><b>Reason:</b> apksig names no provider and has no option for one, so the JDK offers the key
 * to SunEC first.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>The provider {@code CloudHSM} must be registered.
 *   <li>apksig still chooses the digests. For the scheme v1 it takes SHA-256 with each curve, which
 *       a cluster in FIPS mode refuses for P-384 and P-521. Use P-256, or turn v1 off if your app's
 *       {@code minSdkVersion} is 24 or more.
 *   <li>It does not serve the {@code apksigner} command, which can use EC keys through SunPKCS11.
 * </ul>
 */
public final class HsmApkKey implements KmsSignerEngineProvider {
  /** The name by which apksig chooses among its services. */
  private static final String TYPE = HsmApkKey.class.getName();

  /** Carries the key itself: an alias would cost a search in the HSM for each signature. */
  private static final class Config extends KeyConfig.Kms {
    private final PrivateKey key;

    Config(PrivateKey key) {
      super(TYPE, "");
      this.key = key;
    }
  }

  /** For apksig's service loader. Your code calls {@link #of}. */
  public HsmApkKey() {}

  /**
   * Returns the configuration of a key in the HSM. apksig verifies each signature with your
   * certificate, and so refuses the key of another.
   *
   * @throws IllegalStateException if this class is not declared as a service
   */
  public static KeyConfig of(PrivateKey key) {
    var services = ServiceLoader.load(KmsSignerEngineProvider.class);
    if (services.stream().noneMatch(service -> service.type() == HsmApkKey.class)) {
      throw new IllegalStateException(
          "apksig cannot find this class. Add the line "
              + TYPE
              + " to the resource META-INF/services/"
              + KmsSignerEngineProvider.class.getName());
    }
    return new Config(key);
  }

  @Override
  public String getKmsType() {
    return TYPE;
  }

  @Override
  public SignerEngine getInstance(
      KeyConfig.Kms config, String algorithm, AlgorithmParameterSpec parameters) {
    if (!(config instanceof Config ours)) {
      throw new IllegalArgumentException(
          "HsmApkKey looks up no alias. Get the key from the keystore, and call HsmApkKey.of.");
    }

    return data -> {
      Signature signature = signatureOfTheHsm(algorithm);
      signature.initSign(ours.key);
      if (parameters != null) {
        signature.setParameter(parameters);
      }
      signature.update(data);
      return signature.sign();
    };
  }

  private static Signature signatureOfTheHsm(String algorithm) throws NoSuchAlgorithmException {
    try {
      return Signature.getInstance(algorithm, "CloudHSM");
    } catch (NoSuchProviderException e) {
      throw new IllegalStateException("Register the provider CloudHSM before you sign.", e);
    }
  }
}
