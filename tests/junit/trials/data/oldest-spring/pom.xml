<?xml version="1.0" encoding="UTF-8"?>
<!-- Spring's encryptors under the oldest Boot that the manual supports. Nothing is built. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-dependencies</artifactId>
    <version>3.2.12</version>
    <relativePath/>
  </parent>
  <groupId>io.hsmbridge</groupId>
  <artifactId>oldest-spring</artifactId>
  <dependencies>
    <dependency>
      <groupId>org.springframework.security</groupId>
      <artifactId>spring-security-rsa</artifactId>
      <version>1.1.1</version>
    </dependency>
  </dependencies>
</project>
