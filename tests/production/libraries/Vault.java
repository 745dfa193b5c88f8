import com.amazonaws.encryptionsdk.AwsCrypto;
import com.amazonaws.encryptionsdk.jce.JceMasterKey;

/** A team's code around the AWS Encryption SDK. */
record Vault(JceMasterKey key) {

  byte[] seal(byte[] content) {
    return AwsCrypto.standard().encryptData(key, content).getResult();
  }

  byte[] open(byte[] message) {
    return AwsCrypto.standard().decryptData(key, message).getResult();
  }
}
