package hsmbridge.probe;

import java.net.URLClassLoader;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The names of algorithms that hsmbridge's provider has, and AWS's may lack. */
public final class Names {

  private static final Set<String> IN_JAVAX =
      Set.of("Cipher", "KeyAgreement", "KeyGenerator", "Mac", "SecretKeyFactory");

  private Names() {}

  /** Runs a control, and returns a trial that asks for each name that causes a finding. */
  public static Trial trial(Hsm hsm, String finding) throws Exception {
    getInstance(hsm, "MessageDigest", "SHA-256");

    Map<String, Trial.Calls> requests = new HashMap<>();
    try (URLClassLoader loader = OwnJar.loaderOfHsmbridge()) {
      Class<?> services = Class.forName("io.hsmbridge.spi.Services", true, loader);
      for (Object each : (List<?>) Api.call(services, "namesWith", finding)) {
        String[] typeAndName = each.toString().split(" ");
        requests.put(each.toString(), () -> getInstance(hsm, typeAndName[0], typeAndName[1]));
      }
    }
    Trial.require(!requests.isEmpty(), "no name causes " + finding);
    return Trial.ofAll(requests);
  }

  private static void getInstance(Hsm hsm, String type, String name) throws Exception {
    String place = IN_JAVAX.contains(type) ? "javax.crypto." : "java.security.";
    Api.call(Class.forName(place + type), "getInstance", name, hsm.provider());
  }
}
