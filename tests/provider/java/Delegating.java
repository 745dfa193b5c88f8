import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Security;
import java.security.Signature;
import java.security.SignatureException;
import java.security.SignatureSpi;
import java.util.List;
import java.util.Map;

/**
 * An adapter's provider, which comes before the JDK's and sends a key to CloudHSM if its class is in AWS's package.
 * Prints "KEYS ORIGIN: SIGNER VERIFIER VALID" for a pair of CloudHSM and one of the JDK.
 */
@SuppressWarnings("serial")
public final class Delegating extends Provider {

  private static final Map<String, String> SIGNATURES = Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA");
  private static final Map<String, String> OF_JDK = Map.of("RSA", "SunRsaSign", "EC", "SunEC");

  private static String lastChoice;

  private Delegating() {
    super("Delegating", "1", "chooses by the class of the key");
    for (String algorithm : SIGNATURES.values()) {
      putService(new Service(this, "Signature", algorithm, ByClass.class.getName(), null, null) {
        @Override
        public Object newInstance(Object parameter) {
          return new ByClass();
        }
      });
    }
  }

  public static void main(String[] args) throws Exception {
    Security.insertProviderAt(new Delegating(), 2);

    for (String type : List.of("RSA", "EC")) {
      for (String origin : List.of(Jca.HSM, OF_JDK.get(type))) {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(type, origin);
        generator.initialize(type.equals("RSA") ? 2048 : 256);
        String outcome = signAndVerify(SIGNATURES.get(type), generator.generateKeyPair());
        System.out.println(type + " " + origin + ": " + outcome);
      }
    }
  }

  private static String signAndVerify(String algorithm, KeyPair pair) throws Exception {
    Signature signature = Signature.getInstance(algorithm);
    signature.initSign(pair.getPrivate());
    String signer = lastChoice;
    signature.update((byte) 1);
    byte[] signed = signature.sign();

    signature.initVerify(pair.getPublic());
    signature.update((byte) 1);
    return signer + " " + lastChoice + " " + signature.verify(signed);
  }

  private static final class ByClass extends SignatureSpi {

    private Signature chosen;

    private Signature choose(Key key) throws InvalidKeyException {
      boolean isOfAws = key.getClass().getName().startsWith("com.amazonaws.cloudhsm");
      lastChoice = isOfAws ? Jca.HSM : OF_JDK.get(key.getAlgorithm());
      try {
        chosen = Signature.getInstance(SIGNATURES.get(key.getAlgorithm()), lastChoice);
        return chosen;
      } catch (GeneralSecurityException e) {
        throw new InvalidKeyException(e);
      }
    }

    @Override
    protected void engineInitSign(PrivateKey key) throws InvalidKeyException {
      choose(key).initSign(key, null);
    }

    @Override
    protected void engineInitVerify(PublicKey key) throws InvalidKeyException {
      choose(key).initVerify(key);
    }

    @Override
    protected void engineUpdate(byte data) throws SignatureException {
      chosen.update(data);
    }

    @Override
    protected void engineUpdate(byte[] data, int offset, int length) throws SignatureException {
      chosen.update(data, offset, length);
    }

    @Override
    protected byte[] engineSign() throws SignatureException {
      return chosen.sign();
    }

    @Override
    protected boolean engineVerify(byte[] signed) throws SignatureException {
      return chosen.verify(signed);
    }

    @Override
    @Deprecated
    protected void engineSetParameter(String name, Object value) {
      throw new UnsupportedOperationException(name);
    }

    @Override
    @Deprecated
    protected Object engineGetParameter(String name) {
      throw new UnsupportedOperationException(name);
    }
  }
}
