package io.hsmbridge.socket;

import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.hosted.InProcess;
import io.hsmbridge.quorum.Approval;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.Scanner;

/**
 * Uses keys through the daemon whose socket is named, or else through the Python process that hosts the JVM.
 *
 * <p>A line of input is a method and its arguments. Its answer is a line with the return code and the result. Commas
 * separate them, and bytes are hexadecimal.
 */
public final class Uses {

  private static final HexFormat HEX = HexFormat.of();

  private Uses() {}

  public static void main(String[] socket) {
    Engine engine =
        socket.length == 0
            ? InProcess.find().open(null, Map.of())
            : SocketEngine.open(new UnixEndpoint(Path.of(socket[0])), new ClientOptions(true, null, Map.of()));
    Scanner input = new Scanner(System.in, StandardCharsets.UTF_8);
    while (input.hasNextLine()) {
      try {
        System.out.println("0," + HEX.formatHex(run(engine, input.nextLine().split(",", -1))));
      } catch (HsmException e) {
        System.out.println(e.code() + ",");
      }
    }
    engine.close();
  }

  private static byte[] run(Engine engine, String[] words) {
    switch (words[0]) {
      case "login" -> engine.login(words[1], HEX.parseHex(words[2]));
      case "logout" -> engine.logout();
      case "token" -> {
        return engine.generateToken(words[1], Long.parseLong(words[2]));
      }
      default -> {
        return use(engine, Long.parseLong(words[1]), Long.parseLong(words[2]), HEX.parseHex(words[3]), words);
      }
    }
    return new byte[0];
  }

  private static byte[] use(Engine engine, long key, long mechanism, byte[] data, String[] words) {
    byte[] fourth = words.length > 4 ? HEX.parseHex(words[4]) : null;
    return switch (words[0]) {
      case "encrypt" -> engine.encrypt(key, mechanism, fourth, data);
      case "decrypt" -> engine.decrypt(key, mechanism, fourth, data);
      case "verify" -> {
        engine.verify(key, mechanism, null, data, fourth);
        yield new byte[0];
      }
      case "sign" -> engine.sign(key, mechanism, null, data);
      default -> {
        Approval approval = Approval.of(fourth);
        for (int i = 5; i < words.length; i += 2) {
          approval = approval.signedBy(words[i], HEX.parseHex(words[i + 1]));
        }
        yield engine.signApproved(key, mechanism, null, data, approval);
      }
    };
  }
}
