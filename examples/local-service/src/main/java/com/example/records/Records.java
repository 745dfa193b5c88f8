package com.example.records;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** A service that keeps each record in an encrypted file. It does not depend on hsmbridge. */
@SpringBootApplication
@RestController
public class Records {
  private final RecordCipher cipher;
  private final Path folder;

  Records(RecordCipher cipher, @Value("${records.folder}") String folder) throws IOException {
    this.cipher = cipher;
    this.folder = Files.createDirectories(Path.of(folder));
  }

  public static void main(String[] args) {
    SpringApplication.run(Records.class, args);
  }

  @PutMapping("/records/{id}")
  void store(@PathVariable long id, @RequestBody String text)
      throws GeneralSecurityException, IOException {
    Files.write(fileOf(id), cipher.encrypt(text.getBytes(StandardCharsets.UTF_8)));
  }

  @GetMapping(path = "/records/{id}", produces = "text/plain")
  String read(@PathVariable long id) throws GeneralSecurityException, IOException {
    return new String(cipher.decrypt(Files.readAllBytes(fileOf(id))), StandardCharsets.UTF_8);
  }

  private Path fileOf(long id) {
    return folder.resolve(id + ".bin");
  }
}
