import com.amazonaws.client.builder.AwsClientBuilder.EndpointConfiguration;
import com.amazonaws.services.kms.AWSKMS;
import com.amazonaws.services.kms.AWSKMSClientBuilder;
import com.google.crypto.tink.Aead;
import com.google.crypto.tink.aead.AeadConfig;
import com.google.crypto.tink.aead.KmsEnvelopeAead;
import com.google.crypto.tink.aead.PredefinedAeadParameters;
import com.google.crypto.tink.integration.awskms.AwsKmsAead;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;

/** Google's Tink, which calls KMS through version 1 of Java's SDK. */
final class Tink implements Clients.Envelope {
  private static final byte[] ASSOCIATED = "test".getBytes(StandardCharsets.UTF_8);

  @Override
  public byte[] seal(String key, byte[] plaintext) throws GeneralSecurityException {
    return aead(key).encrypt(plaintext, ASSOCIATED);
  }

  @Override
  public byte[] open(String key, byte[] sealed) throws GeneralSecurityException {
    return aead(key).decrypt(sealed, ASSOCIATED);
  }

  private static Aead aead(String key) throws GeneralSecurityException {
    AeadConfig.register();
    // That version ignores the variable.
    EndpointConfiguration endpoint =
        new EndpointConfiguration(System.getenv("AWS_ENDPOINT_URL_KMS"), System.getenv("AWS_REGION"));
    AWSKMS kms = AWSKMSClientBuilder.standard().withEndpointConfiguration(endpoint).build();
    return KmsEnvelopeAead.create(PredefinedAeadParameters.AES256_GCM, new AwsKmsAead(kms, key));
  }
}
