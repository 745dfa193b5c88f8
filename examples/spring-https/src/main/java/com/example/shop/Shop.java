package com.example.shop;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.Security;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** A service whose TLS key is in the HSM. It logs in with HSM_USER and HSM_PASSWORD. */
@SpringBootApplication
@RestController
public class Shop {

  public static void main(String[] args) throws Exception {
    Security.addProvider(new CloudHsmProvider());
    SpringApplication.run(Shop.class, args);
  }

  @GetMapping("/")
  String greeting() {
    return "Welcome";
  }
}
