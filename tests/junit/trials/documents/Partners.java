import java.math.BigInteger;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.UUID;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CRLConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** The certificates of other companies. They share one key pair, which saves time. */
final class Partners {
  private static final Date YESTERDAY = Date.from(Instant.now().minus(Duration.ofDays(1)));
  private static final Date TOMORROW = Date.from(Instant.now().plus(Duration.ofDays(1)));

  private final KeyPair pair = KeyPairGenerator.getInstance("EC", "SunEC").generateKeyPair();

  final X509Certificate ca = certificate("CA", "CA", TOMORROW);
  final X509Certificate issued = certificate("Issued", "CA", TOMORROW);
  final X509Certificate revoked = certificate("Revoked", "CA", TOMORROW);
  final X509Certificate expired = certificate("Expired", "CA", YESTERDAY);
  final X509Certificate direct = certificate("Direct", "Direct", TOMORROW);
  final X509Certificate stranger = certificate("Stranger", "Stranger", TOMORROW);

  Partners() throws Exception {}

  KeyStore trustStore() throws Exception {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setCertificateEntry("ca", ca);
    return store;
  }

  /** Returns a keystore whose key "signer" has that certificate. */
  KeyStore keyStore(X509Certificate certificate) throws Exception {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setKeyEntry(
        "signer", pair.getPrivate(), Application.PASSWORD, new X509Certificate[] {certificate});
    return store;
  }

  X509CRL crl() throws Exception {
    var list = new X509v2CRLBuilder(new X500Name("CN=CA"), YESTERDAY).setNextUpdate(TOMORROW);
    list.addCRLEntry(revoked.getSerialNumber(), YESTERDAY, CRLReason.keyCompromise);
    return new JcaX509CRLConverter().getCRL(list.build(signer()));
  }

  private X509Certificate certificate(String subject, String issuer, Date end) throws Exception {
    var builder =
        new JcaX509v3CertificateBuilder(
            new X500Name("CN=" + issuer),
            BigInteger.valueOf(UUID.randomUUID().getMostSignificantBits()).abs(),
            YESTERDAY,
            end,
            new X500Name("CN=" + subject),
            pair.getPublic());
    builder.addExtension(
        Extension.basicConstraints, true, new BasicConstraints("CA".equals(subject)));
    return new JcaX509CertificateConverter().getCertificate(builder.build(signer()));
  }

  private ContentSigner signer() throws Exception {
    return new JcaContentSignerBuilder("SHA256withECDSA").build(pair.getPrivate());
  }
}
