import io.hsmbridge.witness.Witness;
import java.io.OutputStream;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.Security;
import java.security.cert.CertificateFactory;
import java.security.spec.X509EncodedKeySpec;
import java.util.List;
import java.util.ServiceLoader;
import javax.crypto.Cipher;
import javax.crypto.CipherOutputStream;
import javax.crypto.Mac;
import javax.crypto.NullCipher;
import javax.xml.crypto.dsig.*;
import javax.xml.crypto.dsig.dom.DOMSignContext;
import javax.xml.crypto.dsig.spec.C14NMethodParameterSpec;
import javax.xml.parsers.DocumentBuilderFactory;

/** Has the JDK call the witness in each way that a question tells apart. */
public final class Situations {
  interface Action {
    void run() throws Exception;
  }

  @Deprecated
  static class Annotated {
    static {
      Witness.reach("here");
    }
  }

  static class Plain {
    static {
      Witness.reach("here");
    }
  }

  static class Manager implements javax.net.ssl.KeyManager {
    void choose() {
      Witness.reach("here");
    }
  }

  public static void main(String[] arguments) throws Exception {
    if (arguments.length > 0) {
      inTool(arguments[0], arguments[1], List.of(arguments).subList(2, arguments.length).toArray(String[]::new));
      return;
    }

    at("constructor", "java.security", Security::getProviders);
    at("constructor", "service loader", () -> ServiceLoader.load(java.security.Provider.class).forEach(each -> {}));
    at("constructor", "program", Witness::new);
    Security.removeProvider("Witness");

    at("here", "runner", () -> org.junit.Runner.run(() -> Witness.reach("here")));
    at("here", "initializer", Plain::new);
    at("here", "annotated initializer", Annotated::new);
    at("here", "cipher stream", () -> new CipherOutputStream(sink(), new NullCipher()).write(1));
    at("here", "key manager", () -> new Manager().choose());
    at("here", "library", () -> org.acme.Library.call("here"));
    at("here", "method reference", () -> org.acme.Library.callBack(Witness::reach, "here"));
    withKey();
    withServices(new Witness());
  }

  private static void withKey() {
    at("getModulus", "key read by program", () -> new Witness.Key().getModulus());
    at("getFormat", "format read in choice", () -> Mac.getInstance("HmacSHA256").init(new Witness.Key()));
    at("getModulus", "key read in choice", () -> Cipher.getInstance("RSA").init(Cipher.DECRYPT_MODE, new Witness.Key()));
    at("getModulus", "key read by named", () -> Cipher.getInstance("RSA", "SunJCE").init(2, new Witness.Key()));
  }

  private static void withServices(Witness witness) throws Exception {
    var pair = KeyPairGenerator.getInstance("EC").generateKeyPair();
    at("getName", "addProvider", () -> Security.addProvider(witness));
    witness.offer("KeyFactory", "EC");
    at("newInstance", "later trial", () -> KeyFactory.getInstance("EC").generatePublic(new X509EncodedKeySpec(new byte[1])));

    Security.removeProvider("Witness");
    Security.insertProviderAt(witness, 1);
    at("getService Mac", "getService", () -> witness.getService("Mac", "HmacSHA256"));
    at("getService Mac", "unnamed look-up", () -> Mac.getInstance("HmacSHA256"));
    at("getService Mac", "look-up by name", () -> Mac.getInstance("HmacSHA256", "Witness"));
    at("getService Mac", "own look-up", witness::lookUp);
    at("getService Cipher", "look-up by provider", () -> Cipher.getInstance("AES", witness));

    witness.offer("Mac", "HmacSHA256");
    witness.offer("Signature", "SHA256withECDSAinP1363Format");
    at("newInstance", "first trial", () -> KeyFactory.getInstance("EC"));
    at("newInstance", "named", () -> KeyFactory.getInstance("EC", witness));
    at("newInstance", "choice by key", () -> Mac.getInstance("HmacSHA256").init(new Witness.Key()));
    at("newInstance", "certificate", () -> CertificateFactory.getInstance("X.509").generateCertificate(System.in));
    at("newInstance", "XML signature", () -> signXml(witness, pair.getPrivate()));

    witness.offer("SecureRandom", "Witness");
    at("newInstance", "new SecureRandom", SecureRandom::new);
    at("newInstance", "SecureRandom by name", () -> SecureRandom.getInstance("Witness"));
  }

  private static void signXml(Witness witness, java.security.PrivateKey key) throws Exception {
    var factory = XMLSignatureFactory.getInstance();
    var document = DocumentBuilderFactory.newDefaultNSInstance().newDocumentBuilder().newDocument();
    var context = new DOMSignContext(key, document.appendChild(document.createElement("order")));
    context.setProperty("org.jcp.xml.dsig.internal.dom.SignatureProvider", witness);

    var info =
        factory.newSignedInfo(
            factory.newCanonicalizationMethod(CanonicalizationMethod.INCLUSIVE, (C14NMethodParameterSpec) null),
            factory.newSignatureMethod(SignatureMethod.ECDSA_SHA256, null),
            List.of(factory.newReference("", factory.newDigestMethod(DigestMethod.SHA256, null))));
    factory.newXMLSignature(info, null).sign(context);
  }

  /** Asks at the tool's first output. */
  private static void inTool(String situation, String tool, String[] arguments) throws Exception {
    Witness.await("print", situation);
    System.setOut(Witness.terminal());
    System.setErr(Witness.terminal());
    Class.forName("sun.security.tools." + tool + ".Main").getMethod("main", String[].class).invoke(null, (Object) arguments);
  }

  private static OutputStream sink() {
    return new OutputStream() {
      public void write(int value) {
        Witness.reach("here");
      }
    };
  }

  private static void at(String point, String situation, Action action) {
    Witness.await(point, situation);
    try {
      action.run();
    } catch (Exception e) {
      System.err.println(situation + ": " + e); // the witness refuses all work
    }
  }
}
