package com.example.orders;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** An application that does not depend on hsmbridge. */
@SpringBootApplication
public class Orders {

  public static void main(String[] args) {
    SpringApplication.run(Orders.class, args);
  }
}
