import org.jose4j.jca.ProviderContext;

/**
 * The provider contexts with which jose4j uses a private key in the HSM. They give up nothing.
 *
 * <p>There are two, because jose4j also gives a context's providers the keys with which it verifies
 * and encrypts. Those are in software, so set no context for them.
 */
public final class HsmJose4j {
  private static final String PROVIDER = "CloudHSM";

  private HsmJose4j() {}

  /** Returns the context for {@code JsonWebSignature.setProviderContext}. */
  public static ProviderContext forSigning() {
    ProviderContext context = new ProviderContext();
    context.getSuppliedKeyProviderContext().setSignatureProvider(PROVIDER);
    return context;
  }

  /**
   * Returns the context for {@code JsonWebEncryption.setProviderContext}, or for {@code
   * JwtConsumerBuilder.setJweProviderContext}.
   *
   * <p>An RSA key needs {@code decrypt=true}: each token's key is decrypted into memory, instead of
   * being unwrapped into the HSM. An EC key needs {@code derive=true}, and {@code configure-jce
   * --enable-ecdh-without-kdf}.
   */
  public static ProviderContext forDecrypting() {
    ProviderContext context = new ProviderContext();
    ProviderContext.Context withKey = context.getSuppliedKeyProviderContext();
    withKey.setKeyDecipherModeOverride(ProviderContext.KeyDecipherMode.DECRYPT);
    withKey.setKeyAgreementProvider(PROVIDER);
    return context;
  }
}
