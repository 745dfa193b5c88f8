import com.amazonaws.encryptionsdk.AwsCrypto;
import java.util.Map;
import software.amazon.awssdk.services.kms.KmsClient;
import software.amazon.cryptography.materialproviders.IKeyring;
import software.amazon.cryptography.materialproviders.MaterialProviders;
import software.amazon.cryptography.materialproviders.model.CreateAwsKmsKeyringInput;
import software.amazon.cryptography.materialproviders.model.MaterialProvidersConfig;

/** The AWS Encryption SDK. */
final class EncryptionSdk implements Clients.Envelope {
  private final AwsCrypto crypto = AwsCrypto.standard();

  @Override
  public byte[] seal(String key, byte[] plaintext) {
    return crypto.encryptData(keyring(key), plaintext, Map.of("Purpose", "test")).getResult();
  }

  @Override
  public byte[] open(String key, byte[] sealed) {
    return crypto.decryptData(keyring(key), sealed).getResult();
  }

  private static IKeyring keyring(String key) {
    MaterialProviders providers =
        MaterialProviders.builder().MaterialProvidersConfig(MaterialProvidersConfig.builder().build()).build();
    return providers.CreateAwsKmsKeyring(
        CreateAwsKmsKeyringInput.builder().kmsKeyId(key).kmsClient(KmsClient.create()).build());
  }
}
