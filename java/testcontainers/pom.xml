<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.hsmbridge</groupId>
    <artifactId>hsmbridge-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>hsmbridge-testcontainers</artifactId>
  <name>hsmbridge for Testcontainers</name>
  <description>AWS CloudHSM and KMS in a container, for tests in Java</description>

  <properties>
    <module>io.hsmbridge.testcontainers</module>
    <internal />
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.testcontainers</groupId>
      <artifactId>testcontainers</artifactId>
      <version>2.0.5</version>
    </dependency>
    <!-- For @ServiceConnection; only Spring Boot loads the class that needs it. -->
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-testcontainers</artifactId>
      <version>4.0.7</version>
      <scope>provided</scope>
    </dependency>
  </dependencies>
</project>
