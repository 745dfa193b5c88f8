package com.example.signer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Security;
import java.security.Signature;
import java.util.Base64;
import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** Signs an order with the key {@code orders}, prints the signature, and ends. */
@SpringBootApplication
public class Signer implements CommandLineRunner {

  public static void main(String[] args) {
    SpringApplication.run(Signer.class, args);
  }

  @Override
  public void run(String... args) throws Exception {
    // It logs in with HSM_USER and HSM_PASSWORD.
    Provider hsm = new CloudHsmProvider();
    Security.addProvider(hsm);

    KeyStore keys = KeyStore.getInstance("CloudHSM", hsm);
    keys.load(null, null);

    Signature signature = Signature.getInstance("SHA256withECDSA", hsm);
    signature.initSign((PrivateKey) keys.getKey("orders", null));
    signature.update("order 1".getBytes(UTF_8));
    System.out.println("Signed order 1: " + Base64.getEncoder().encodeToString(signature.sign()));
  }
}
