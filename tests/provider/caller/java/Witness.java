package io.hsmbridge.witness;

import static java.util.Map.entry;

import io.hsmbridge.caller.CallSite;
import io.hsmbridge.caller.Calls;
import io.hsmbridge.caller.JdkProviderLoader;
import io.hsmbridge.caller.JdkTools;
import io.hsmbridge.caller.KeyRead;
import io.hsmbridge.caller.Runners;
import io.hsmbridge.caller.ServiceRequest;
import java.io.OutputStream;
import java.io.PrintStream;
import java.math.BigInteger;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.interfaces.RSAPrivateKey;
import java.util.Map;
import java.util.function.Supplier;

/** A provider that asks all questions when it is called at a point. Its package makes its frames hsmbridge's own. */
@SuppressWarnings("serial")
public final class Witness extends Provider {
  private static final PrintStream OUT = System.out;

  private static final Map<String, Supplier<Object>> QUESTIONS =
      Map.ofEntries(
          entry("CallSite.current", () -> CallSite.current().place().fields().toString().replaceAll(", \\d+", "")),
          entry("CallSite.isCalledByLibrary", CallSite::isCalledByLibrary),
          entry("CallSite.isCalledByProgram", CallSite::isCalledByProgram),
          entry("Calls.ofApi", () -> Calls.ofApi().orElse("none")),
          entry("Calls.ofProgramTo", () -> Calls.ofProgramTo(Key.class).orElse("none")),
          entry("Calls.isByHsmbridge", Calls::isByHsmbridge),
          entry("Calls.isByKeyManager", Calls::isByKeyManager),
          entry("Calls.hasCreatedWithCauses", Witness::judgeExceptions),
          entry("KeyRead.isByOthers", KeyRead::isByOthers),
          entry("Calls.isInInsertionOfProvider", Calls::isInInsertionOfProvider),
          entry("Calls.isInNewSecureRandom", Calls::isInNewSecureRandom),
          entry("Calls.isInCipherOutputStream", Calls::isInCipherOutputStream),
          entry("Calls.isInStaticInitializer", Calls::isInStaticInitializer),
          entry("Calls.isInStaticInitializerWith", () -> Calls.isInStaticInitializerWith("java.lang.Deprecated")),
          entry("JdkProviderLoader.isCreator", JdkProviderLoader::isCreator),
          entry("JdkProviderLoader.isCreatorAsService", JdkProviderLoader::isCreatorAsService),
          entry("JdkProviderLoader.isLoading", JdkProviderLoader::isLoading),
          entry("JdkTools.isChangingKeyPassword", JdkTools::isChangingKeyPassword),
          entry("JdkTools.isRefusingAlias", JdkTools::isRefusingAlias),
          entry("JdkTools.keytoolMethod", JdkTools::keytoolMethod),
          entry("KeyRead.ofOtherProvider", () -> KeyRead.ofOtherProvider().map(Witness::describe).orElse("none")),
          entry("KeyRead.ofChosenProvider", () -> KeyRead.ofChosenProvider().orElse("none")),
          entry("Runners.isCalling", Runners::isCalling),
          entry("ServiceRequest.isDirect", ServiceRequest::isDirect),
          entry("ServiceRequest.isPutToAllProviders", ServiceRequest::isPutToAllProviders),
          entry("ServiceRequest.hasProgramNamedProvider", ServiceRequest::hasProgramNamedProvider),
          entry("ServiceRequest.isForThisProvider", ServiceRequest::isForThisProvider),
          entry("ServiceRequest.isChoiceByKey", ServiceRequest::isChoiceByKey),
          entry("ServiceRequest.isForTheJdk", ServiceRequest::isForTheJdk),
          entry("ServiceRequest.isByXmlSignature", ServiceRequest::isByXmlSignature),
          entry("ServiceRequest.isTrial", ServiceRequest::isTrial),
          entry("ServiceRequest.isFirstTrial", ServiceRequest::isFirstTrial));

  private static String situation;
  private static String awaited;

  public Witness() {
    super("Witness", "1", "");
    reach("constructor");
  }

  /** Has the answers printed once, when the point is next reached. */
  public static void await(String point, String nameOfSituation) {
    awaited = point;
    situation = nameOfSituation;
  }

  public static void reach(String point) {
    if (point.equals(awaited)) {
      awaited = null;
      for (var question : QUESTIONS.entrySet()) {
        OUT.println(situation + "|" + question.getKey() + "|" + question.getValue().get());
      }
    }
  }

  /** Asks about an exception of this class, and about one whose cause the JDK has created. */
  private static String judgeExceptions() {
    try {
      return new BigInteger("no number").toString();
    } catch (NumberFormatException e) {
      return Calls.hasCreatedWithCauses(new Exception()) + " " + Calls.hasCreatedWithCauses(new Exception(e));
    }
  }

  private static String describe(KeyRead read) {
    return read.serviceType() + (read.isCheckOfFormat() ? " format" : " init");
  }

  @Override
  public String getName() {
    reach("getName");
    return super.getName();
  }

  public void lookUp() throws NoSuchAlgorithmException {
    javax.crypto.Mac.getInstance("HmacSHA256", this);
  }

  /** Adds a service that refuses to work, so that JCA goes on to another provider. */
  public void offer(String type, String algorithm) {
    putService(
        new Service(this, type, algorithm, "none", null, null) {
          @Override
          public Object newInstance(Object parameter) throws NoSuchAlgorithmException {
            reach("newInstance");
            throw new NoSuchAlgorithmException();
          }
        });
  }

  @Override
  public Service getService(String type, String algorithm) {
    reach("getService " + type);
    return super.getService(type, algorithm);
  }

  /** A key that shows none of its numbers. */
  public static final class Key implements RSAPrivateKey {
    public BigInteger getModulus() {
      reach("getModulus");
      throw new UnsupportedOperationException();
    }

    public String getFormat() {
      reach("getFormat");
      return null;
    }

    public BigInteger getPrivateExponent() {
      return null;
    }

    public String getAlgorithm() {
      return "RSA";
    }

    public byte[] getEncoded() {
      return null;
    }
  }

  /** Returns a stream for the output of a tool; each text is a point. */
  public static PrintStream terminal() {
    return new PrintStream(OutputStream.nullOutputStream()) {
      @Override
      public void print(String text) {
        reach("print");
      }
    };
  }
}
