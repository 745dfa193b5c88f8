import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.security.Provider;

/** Prints the archive that the JVM of keytool has mapped. A provider is the way into that JVM. */
public class Sharing extends Provider {

  private static final long serialVersionUID = 1L;

  public Sharing() {
    super("Sharing", "1", "It has no algorithms.");

    HotSpotDiagnosticMXBean jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    Path archive = Path.of(jvm.getVMOption("SharedArchiveFile").getValue());
    // If that file does not fit, the JVM shares nothing.
    boolean isSharing = System.getProperty("java.vm.info").contains("sharing");
    System.out.println("Mapped: " + (isSharing ? archive.getFileName() : "nothing"));
  }
}
