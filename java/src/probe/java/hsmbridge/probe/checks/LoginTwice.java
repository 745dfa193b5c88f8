// A program cannot log in explicitly when HSM_USER and HSM_PASSWORD are set.
// Source: seen, https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/26
// Prints: IllegalStateException: Explict login unavailable using system credentials.…
import java.security.AuthProvider;
import java.security.Security;

class LoginTwice {
  public static void main(String[] args) throws Exception {
    ((AuthProvider) Security.getProvider("CloudHSM")).login(null, callbacks -> {});
  }
}
