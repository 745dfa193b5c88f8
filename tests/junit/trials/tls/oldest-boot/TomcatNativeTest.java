import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.core.AprLifecycleListener;
import org.apache.catalina.startup.Tomcat;
import org.junit.jupiter.api.Test;

/** Tomcat's own server.xml has the listener for Tomcat Native, and its image has the library. */
class TomcatNativeTest {

  @Test
  void serves() throws Exception {
    Connector connector = TomcatTest.connector(TomcatTest.hostInHsm("rsa"));
    whileServing(connector, port -> Peer.call(port, "TLSv1.3"));
  }

  static <T> T whileServing(Connector connector, Clients<T> clients) throws Exception {
    var tomcat = new Tomcat();
    tomcat.getServer().addLifecycleListener(new AprLifecycleListener());
    copyNativeLibraryTo(tomcat.getServer().getCatalinaHome().toPath().resolve("bin"));
    return TomcatTest.whileServing(
        tomcat,
        connector,
        port -> {
          assertTrue(AprLifecycleListener.isAprAvailable(), "Tomcat has loaded Tomcat Native");
          return clients.call(port);
        });
  }

  /** Tomcat looks in its own folder. Only Debian's JDK would find Debian's library. */
  private static void copyNativeLibraryTo(Path bin) throws IOException {
    Files.createDirectories(bin);
    try (var folders = Files.list(Path.of("/usr/lib"))) {
      for (Path library : folders.map(each -> each.resolve("libtcnative-1.so")).toList()) {
        Path copy = bin.resolve(library.getFileName());
        if (Files.exists(library) && !Files.exists(copy)) {
          Files.copy(library, copy);
        }
      }
    }
  }
}
