import org.jose4j.jca.ProviderContext;

/**
 * The provider contexts with which jose4j uses a private key in the HSM. They cover PS256 to PS512,
 * ES256 to ES512, RSA-OAEP, and ECDH-ES alone or with A128KW, A192KW or A256KW, on P-256, P-384 and
 * P-521. jose4j still refuses a sender's point that is not on the curve.
 *
 * <pre>{@code
 * jws.setProviderContext(HsmJose4j.forSigning());
 * jwe.setProviderContext(HsmJose4j.forDecrypting());
 * }</pre>
 *
 * <p><b>Symptom:</b> PS256 fails with
 * {@code The given key (algorithm=RSA) is not valid for RSASSA-PSS}, and ES256 may fail with AWS.
 * RSA-OAEP throws a {@code NullPointerException}: {@code "rawCek" is null}. ECDH-ES fails with
 * {@code ECDH without a KDF is off}.
 *
 * <p><b>Reason:</b> jose4j names no provider. For RSA-PSS, the JDK chooses its own provider before
 * it sees the key. For ECDSA, it may give the HSM's key to its own provider too. For RSA-OAEP,
 * jose4j unwraps the token's key into the HSM, where it cannot read the bytes. For ECDH-ES, it
 * derives that key itself, so it needs the shared secret.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>Set no context to verify or to encrypt. jose4j would give the HSM those public keys, which
 *       are in software.
 *   <li>For RSA-OAEP, the key needs {@code decrypt=true}. Each token's key is in the JVM's memory,
 *       as with a key in software.
 *   <li>For ECDH-ES, the client needs {@code configure-jce --enable-ecdh-without-kdf}, and the key
 *       needs {@code derive=true}. Each token's shared secret is then in the JVM's memory, as with
 *       a key in software. The setting allows that for every key of the client that has
 *       {@code derive=true}.
 *   <li>jose4j refuses RSA1_5 unless your algorithm constraints allow it, and a context cannot
 *       overrule them. With RSA1_5, an outage of the HSM looks like a damaged token: jose4j goes on
 *       with a random key, and logs the cause only at the level DEBUG.
 * </ul>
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
   */
  public static ProviderContext forDecrypting() {
    ProviderContext context = new ProviderContext();
    ProviderContext.Context withKey = context.getSuppliedKeyProviderContext();
    withKey.setKeyDecipherModeOverride(ProviderContext.KeyDecipherMode.DECRYPT);
    withKey.setKeyAgreementProvider(PROVIDER);
    return context;
  }
}
