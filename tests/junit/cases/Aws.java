import static java.nio.charset.StandardCharsets.UTF_8;

import io.hsmbridge.testing.AwsEndpoint;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.MessageDigest;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** A client of AWS's API, with Signature Version 4 for the access key {@code test}. */
final class Aws {

  private static final String SIGNED_HEADERS = "host;x-amz-date;x-amz-target";

  private Aws() {}

  /** Would fail in production: rsa-aes-for-secrets. */
  static void prepareImport(AwsEndpoint aws) throws Exception {
    String key = valueOf("KeyId", call(aws, "kms", "TrentService.CreateKey", "{'Origin': 'EXTERNAL'}"));
    String request = "{'KeyId': '%s', 'WrappingAlgorithm': 'RSA_AES_KEY_WRAP_SHA_256', 'WrappingKeySpec': 'RSA_2048'}";
    call(aws, "kms", "TrentService.GetParametersForImport", request.formatted(key));
  }

  static String valueOf(String name, String json) {
    return json.replaceFirst("(?s).*\"" + name + "\": ?\"([^\"]+).*", "$1");
  }

  /** Returns the answer to a request, whose JSON has apostrophes for quotes. */
  static String call(AwsEndpoint aws, String service, String target, String json) throws Exception {
    String body = json.replace('\'', '"');
    String time = DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmssX").format(ZonedDateTime.now(ZoneOffset.UTC));
    String scope = time.substring(0, 8) + "/us-east-1/" + service + "/aws4_request";
    String headers = "host:%s\nx-amz-date:%s\nx-amz-target:%s\n".formatted(aws.url().getAuthority(), time, target);
    String canonical = String.join("\n", "POST", "/", "", headers, SIGNED_HEADERS, sha256(body));
    String signature = sign(scope, String.join("\n", "AWS4-HMAC-SHA256", time, scope, sha256(canonical)));

    String authorization = "AWS4-HMAC-SHA256 Credential=test/%s, SignedHeaders=%s, Signature=%s";
    HttpRequest request =
        HttpRequest.newBuilder(aws.url().resolve("/"))
            .version(HttpClient.Version.HTTP_1_1)
            .header("Authorization", authorization.formatted(scope, SIGNED_HEADERS, signature))
            .header("Content-Type", "application/x-amz-json-1.1")
            .header("X-Amz-Date", time)
            .header("X-Amz-Target", target)
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build();
    var response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new IllegalStateException(response.body());
    }
    return response.body();
  }

  private static String sign(String scope, String text) throws Exception {
    byte[] key = "AWS4test".getBytes(UTF_8);
    for (String part : scope.split("/")) {
      key = hmac(key, part);
    }
    return HexFormat.of().formatHex(hmac(key, text));
  }

  private static byte[] hmac(byte[] key, String text) throws Exception {
    Mac mac = Mac.getInstance("HmacSHA256", "SunJCE");
    mac.init(new SecretKeySpec(key, "HmacSHA256"));
    return mac.doFinal(text.getBytes(UTF_8));
  }

  private static String sha256(String text) throws Exception {
    return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8)));
  }
}
