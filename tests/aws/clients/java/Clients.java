import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;

/** Runs AWS's Java clients for requests such as {@code seal tink KEY BASE64}. An empty response line is a failure. */
public final class Clients {
  private static final Map<String, Envelope> ENVELOPES =
      Map.of("encryption-sdk", new EncryptionSdk(), "s3", new EncryptedObjects(), "tink", new Tink());

  private Clients() {}

  /** Encrypts data with data keys, which a key of KMS encrypts. */
  interface Envelope {
    byte[] seal(String key, byte[] data) throws Exception;

    byte[] open(String key, byte[] sealed) throws Exception;
  }

  public static void main(String[] arguments) throws Exception {
    BufferedReader requests = new BufferedReader(new InputStreamReader(System.in));
    for (String line = requests.readLine(); line != null; line = requests.readLine()) {
      try {
        System.out.println(answer(line.split(" ")));
      } catch (Exception e) {
        e.printStackTrace();
        System.out.println();
      }
    }
  }

  private static String answer(String[] words) throws Exception {
    switch (words[0]) {
      case "cluster":
        return new NewCluster(Path.of(words[1])).sign(words[2]);
      case "forms":
        return OtherForms.ask();
      default:
        Envelope envelope = ENVELOPES.get(words[1]);
        byte[] data = Base64.getDecoder().decode(words[3]);
        boolean seals = words[0].equals("seal");
        byte[] result = seals ? envelope.seal(words[2], data) : envelope.open(words[2], data);
        return Base64.getEncoder().encodeToString(result);
    }
  }
}
