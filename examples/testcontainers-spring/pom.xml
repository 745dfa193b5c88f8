<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>4.2.1</version>
    <relativePath/>
  </parent>

  <groupId>com.example</groupId>
  <artifactId>orders</artifactId>
  <version>1.0</version>

  <properties>
    <hsmbridge.version>0.9.0</hsmbridge.version>
  </properties>

  <repositories>
    <repository>
      <id>hsmbridge</id>
      <url>http://localhost:4566/maven</url>
    </repository>
  </repositories>

  <dependencies>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter</artifactId>
    </dependency>
    <!-- In production, AWS's jar has the same classes. -->
    <dependency>
      <groupId>io.hsmbridge</groupId>
      <artifactId>hsmbridge</artifactId>
      <version>${hsmbridge.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.hsmbridge</groupId>
      <artifactId>hsmbridge-testcontainers</artifactId>
      <version>${hsmbridge.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-test</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-testcontainers</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
