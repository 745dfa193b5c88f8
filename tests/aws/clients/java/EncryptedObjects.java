import static java.nio.charset.StandardCharsets.UTF_8;

import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.encryption.s3.CommitmentPolicy;
import software.amazon.encryption.s3.S3EncryptionClient;
import software.amazon.encryption.s3.algorithms.AlgorithmSuite;

/** The S3 encryption client. It stores the data as an object, and returns the object's name. */
final class EncryptedObjects implements Clients.Envelope {
  private static final String NAME = "from-java";

  @Override
  public byte[] seal(String key, byte[] data) {
    client(key).putObject(o -> o.bucket("bucket").key(NAME), RequestBody.fromBytes(data));
    return NAME.getBytes(UTF_8);
  }

  @Override
  public byte[] open(String key, byte[] sealed) {
    String name = new String(sealed, UTF_8);
    return client(key).getObjectAsBytes(o -> o.bucket("bucket").key(name)).asByteArray();
  }

  /** A client that writes and reads the format of versions 2 and 3, which use the data key directly. */
  private static S3Client client(String key) {
    return S3EncryptionClient.builderV4()
        .wrappedClient(S3Client.builder().forcePathStyle(true).build())
        .wrappedAsyncClient(S3AsyncClient.builder().forcePathStyle(true).build())
        .kmsKeyId(key)
        .encryptionAlgorithm(AlgorithmSuite.ALG_AES_256_GCM_IV12_TAG16_NO_KDF)
        .commitmentPolicy(CommitmentPolicy.FORBID_ENCRYPT_ALLOW_DECRYPT)
        .build();
  }
}
