package hsmbridge.probe;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.HexFormat;
import javax.security.auth.x500.X500Principal;

/** Makes a certificate for a check, for which the JDK has no public API. */
public final class Certificates {

  private static final int BIT_STRING = 0x03;
  private static final int UTC_TIME = 0x17;
  private static final int SEQUENCE = 0x30;
  private static final byte[] SERIAL_NUMBER = {0x02, 0x01, 0x01};
  private static final byte[] ECDSA_WITH_SHA256 =
      HexFormat.of().parseHex("300a06082a8648ce3d040302");

  private Certificates() {}

  /** Returns a self-signed certificate of version 1 for an EC pair (RFC 5280, 4.1). */
  public static Certificate of(Hsm hsm, KeyPair keys) throws GeneralSecurityException {
    byte[] name = new X500Principal("CN=probe").getEncoded();
    byte[] validity = der(SEQUENCE, time("200101000000Z"), time("490101000000Z"));
    byte[] key = keys.getPublic().getEncoded();
    byte[] content = der(SEQUENCE, SERIAL_NUMBER, ECDSA_WITH_SHA256, name, validity, name, key);

    byte[] signature = hsm.sign("SHA256withECDSA", keys.getPrivate(), content);
    byte[] unusedBits = {0};
    byte[] encoded =
        der(SEQUENCE, content, ECDSA_WITH_SHA256, der(BIT_STRING, unusedBits, signature));
    return CertificateFactory.getInstance("X.509")
        .generateCertificate(new ByteArrayInputStream(encoded));
  }

  private static byte[] time(String text) {
    return der(UTC_TIME, text.getBytes(StandardCharsets.US_ASCII));
  }

  /** Returns a value with up to 65,535 bytes. */
  private static byte[] der(int tag, byte[]... parts) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.writeBytes(part);
    }

    ByteArrayOutputStream value = new ByteArrayOutputStream();
    value.write(tag);
    if (content.size() > 0xff) {
      value.write(0x82);
      value.write(content.size() >> 8);
    } else if (content.size() > 0x7f) {
      value.write(0x81);
    }
    value.write(content.size());
    value.writeBytes(content.toByteArray());
    return value.toByteArray();
  }
}
