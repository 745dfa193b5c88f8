import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import com.amazonaws.cloudhsm.jce.provider.AesCmacKdfFixedInputData;
import com.amazonaws.cloudhsm.jce.provider.AesCmacKdfParameterSpec;
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.spec.EcdhWithX963KdfParamSpec;
import com.amazonaws.cloudhsm.jce.provider.spec.HkdfParameterSpec;
import com.amazonaws.cloudhsm.jce.provider.spec.HmacKdfFixedInputData;
import com.amazonaws.cloudhsm.jce.provider.spec.HmacKdfParameterSpec;
import java.math.BigInteger;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.ECPoint;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.ECPublicKeySpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPrivateCrtKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import javax.crypto.SecretKeyFactory;

/** Keys from outside, encoded or in parts, and the inputs of key derivations. */
final class FactoryTargets extends Targets {

  FactoryTargets(KeyStock stock, byte[] encodedMldsa) throws Exception {
    super(stock);
    addPrivate("RSA", rsa.software().getPrivate().getEncoded(), "SHA256withRSA");
    addPrivate("EC", ec.software().getPrivate().getEncoded(), "SHA256withECDSA");
    addPrivate("Ed25519", stock.edwards.software().getPrivate().getEncoded(), "Ed25519");
    addPrivate("ML-DSA", encodedMldsa, "ML-DSA");
    addPublic("RSA", rsa.own(), "SHA256withRSA");
    addPublic("Ed25519", stock.edwards.own(), "Ed25519");
    addPublic("ML-DSA", mldsa, "ML-DSA");
    stock.otherCurves.forEach(pair -> addPublic("EC", pair, "SHA256withECDSA"));
    List.of(0, 2, 4).forEach(index -> addPublic("EC", stock.ec.get(index).own(), "SHA256withECDSA"));
    addRsaParts();
    addEcParts();
    addSecrets();
    addAgreements();
    addKdfs();
  }

  private void addPrivate(String algorithm, byte[] valid, String signature) throws Exception {
    KeyFactory factory = Jca.factory(algorithm);
    add("PKCS#8 for " + algorithm, valid, SPEC, input -> factory.generatePrivate(new PKCS8EncodedKeySpec(input)));
    // A map with only VALUE lacks RSA's private exponent.
    Set<Class<?>> refusals = algorithm.equals("RSA") ? Set.of(AttributeException.class) : SPEC;
    add("VALUE for " + algorithm, valid, refusals,
        input -> factory.generatePrivate(Jca.map(KeyAttribute.VALUE, input)));
    add("private key to translate for " + algorithm, valid, KEY,
        input -> factory.translateKey(new Private(algorithm, input)));
    add("private key given to " + signature, valid, KEY,
        input -> Jca.signature(Jca.HSM, signature, new Private(algorithm, input), null));
  }

  private void addPublic(String algorithm, KeyPair pair, String signature) {
    byte[] valid = pair.getPublic().getEncoded();
    String name = algorithm + " (" + valid.length + " bytes)";
    add("X.509 for " + name, valid, SPEC,
        input -> Jca.factory(algorithm).generatePublic(new X509EncodedKeySpec(input)));
    add("public key to translate for " + name, valid, KEY,
        input -> Jca.factory(algorithm).translateKey(new Public(algorithm, input)));
    add("public key of " + name + " given to " + signature, valid, KEY,
        input -> Jca.signature(Jca.HSM, signature, new Public(algorithm, input), null));
  }

  private void addRsaParts() throws Exception {
    KeyFactory factory = Jca.factory("RSA");
    RSAPrivateCrtKey key = (RSAPrivateCrtKey) rsa.software().getPrivate();
    KeyAttributesMap parts = Jca.rsaParts(key);
    KeyAttributesMap publicParts = new KeyAttributesMap();

    for (KeyAttribute part : Jca.RSA_PARTS) {
      byte[] valid = (byte[]) parts.get(part);
      add(part + " of an RSA private key", valid, SPEC, input -> factory.generatePrivate(Jca.with(parts, part, input)));
      add(part + " in an RSAPrivateCrtKeySpec", valid, SPEC,
          input -> factory.generatePrivate(crtSpec(Jca.with(parts, part, input))));
      if (part == KeyAttribute.MODULUS || part == KeyAttribute.PUBLIC_EXPONENT) {
        publicParts.put(part, valid);
        add(part + " of an RSA public key", valid, SPEC,
            input -> factory.generatePublic(Jca.with(publicParts, part, input)));
      }
    }

    add("modulus in an RSAPublicKeySpec", key.getModulus().toByteArray(), SPEC,
        input -> factory.generatePublic(new RSAPublicKeySpec(number(input), key.getPublicExponent())));
    KeyAttributesMap size = Jca.map(KeyAttribute.MODULUS_BITS, 2048);
    add("exponent to generate an RSA pair with", Kind.SLOW, List.of(new byte[] {1, 0, 1}), GENERATION,
        input -> Jca.generatePair("RSA", Jca.with(size, KeyAttribute.PUBLIC_EXPONENT, input), null));
  }

  private static RSAPrivateCrtKeySpec crtSpec(KeyAttributesMap parts) {
    BigInteger[] n = Jca.RSA_PARTS.stream().map(part -> number((byte[]) parts.get(part))).toArray(BigInteger[]::new);
    return new RSAPrivateCrtKeySpec(n[0], n[1], n[2], n[3], n[4], n[5], n[6], n[7]);
  }

  private void addEcParts() throws Exception {
    KeyFactory factory = Jca.factory("EC");
    ECPrivateKey key = (ECPrivateKey) ec.software().getPrivate();
    byte[] scalar = key.getS().toByteArray();
    ECPoint point = ((ECPublicKey) ec.software().getPublic()).getW();
    Function<byte[], ECPoint> withX = input -> new ECPoint(number(input), point.getAffineY());
    KeyAttributesMap curve = Jca.map(KeyAttribute.EC_PARAMS, EcParams.EC_CURVE_PRIME256);
    List<byte[]> curves = List.of(EcParams.EC_CURVE_PRIME256, EcParams.EC_CURVE_PRIME521, EcParams.EC_CURVE_ED25519);

    add("VALUE of an EC private key", scalar, SPEC,
        input -> factory.generatePrivate(Jca.with(curve, KeyAttribute.VALUE, input)));
    add("EC_PARAMS of an EC private key", curves, SPEC,
        input -> factory.generatePrivate(Jca.with(Jca.map(KeyAttribute.VALUE, scalar), KeyAttribute.EC_PARAMS, input)));
    add("EC_PARAMS of an EC public key", curves, SPEC,
        input ->
            factory.generatePublic(Jca.with(Jca.map(KeyAttribute.EC_POINT, point), KeyAttribute.EC_PARAMS, input)));
    add("EC_POINT of an EC public key as bytes", bytes(65), SPEC,
        input -> factory.generatePublic(Jca.with(curve, KeyAttribute.EC_POINT, input)));
    add("coordinate of an EC public key", point.getAffineX().toByteArray(), SPEC,
        input -> factory.generatePublic(Jca.with(curve, KeyAttribute.EC_POINT, withX.apply(input))));
    add("coordinate in an ECPublicKeySpec", point.getAffineX().toByteArray(), SPEC,
        input -> factory.generatePublic(new ECPublicKeySpec(withX.apply(input), key.getParams())));
    add("scalar in an ECPrivateKeySpec", scalar, SPEC,
        input -> factory.generatePrivate(new ECPrivateKeySpec(number(input), key.getParams())));

    add("EC_POINT of an Ed25519 public key", stock.edwards.own().getPublic().getEncoded(), SPEC,
        input -> Jca.factory("Ed25519").generatePublic(Jca.map(KeyAttribute.EC_POINT, input)));
    add("EC_PARAMS to generate an EC pair with", curves, GENERATION,
        input -> Jca.generatePair("EC", Jca.map(KeyAttribute.EC_PARAMS, input), null));
  }

  private void addSecrets() throws Exception {
    for (String name : List.of("AES", "DESede", "GenericSecret", "HmacSHA1", "HmacSHA256", "HmacSHA512")) {
      SecretKeyFactory factory = Jca.secretFactory(name);
      byte[] valid = bytes(name.equals("DESede") ? 24 : 32);
      add("VALUE for " + name, valid, SPEC, input -> factory.generateSecret(Jca.map(KeyAttribute.VALUE, input)));
      add("SecretKeySpec for " + name, valid, SPEC, input -> factory.generateSecret(secret(input, name)));
      add("secret key to translate for " + name, valid, KEY, input -> factory.translateKey(secret(input, name)));
    }
    add("secret key given to HMAC", bytes(16), KEY,
        input -> Jca.mac(Jca.HSM, "HmacSHA256", secret(input, "HmacSHA256")));
    add("secret key given to AESCMAC", bytes(16), KEY, input -> Jca.mac(Jca.HSM, "AESCMAC", secret(input, "AES")));
  }

  private void addAgreements() throws Exception {
    PublicKey peer = stock.ec.get(1).software().getPublic();
    PrivateKey own = ec.own().getPrivate();
    KeyAttributesMap size = Jca.size(256);
    add("peer of ECDH", peer.getEncoded(), KEY,
        input -> Jca.agreement("ECDH", own, size, new Public("EC", input)).generateSecret("AES"));
    add("private key given to ECDH", ec.software().getPrivate().getEncoded(), KEY,
        input -> Jca.agreement("ECDH", new Private("EC", input), null, peer));
    for (String hash : Jca.HASHES) {
      String name = "ECDHwithX963" + hash.replace("-", "") + "KDF";
      add("peer of " + name, peer.getEncoded(), KEY,
          input -> Jca.agreement(name, own, size, new Public("EC", input)).generateSecret("AES"));
      add("shared info of " + name, bytes(30), KEY,
          input -> Jca.agreement(name, own, new EcdhWithX963KdfParamSpec(input, size), peer).generateSecret("AES"));
    }
  }

  private void addKdfs() throws Exception {
    SecretKeyFactory factory = Jca.secretFactory("AES");
    KeyAttributesMap size = Jca.size(256);
    for (int bits : new int[] {8, 16, 24, 32}) {
      add("fixed input of the AES-CMAC KDF with " + bits + " bits", bytes(30), SPEC, input -> factory.generateSecret(
          new AesCmacKdfParameterSpec(size, new AesCmacKdfFixedInputData(bits, input, input), aes)));
    }
    for (int bits : new int[] {16, 32}) {
      add("label and context of the HMAC KDF with " + bits + " bits", bytes(30), SPEC, input -> factory.generateSecret(
          new HmacKdfParameterSpec(size, "SHA-256", new HmacKdfFixedInputData(bits, input, input, bits), generic)));
    }
    for (String hash : List.of("SHA-1", "SHA-256", "SHA-512")) {
      add("salt and info of HKDF with " + hash, bytes(30), SPEC,
          input -> factory.generateSecret(new HkdfParameterSpec(hash, input, input, size, generic)));
    }
  }

  private static BigInteger number(byte[] input) {
    return input.length == 0 ? BigInteger.ZERO : new BigInteger(input);
  }
}
