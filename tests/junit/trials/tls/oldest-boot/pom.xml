<?xml version="1.0" encoding="UTF-8"?>
<!--
  Tomcat in the oldest Boot that the manual supports, which uses Tomcat Native by default. The newest
  Tomcat refuses Debian's Tomcat Native as too old. Nothing is built.
-->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-dependencies</artifactId>
    <version>3.2.12</version>
    <relativePath/>
  </parent>
  <groupId>io.hsmbridge</groupId>
  <artifactId>tls-oldest-boot</artifactId>
  <dependencies>
    <dependency>
      <groupId>org.apache.tomcat.embed</groupId>
      <artifactId>tomcat-embed-core</artifactId>
    </dependency>
    <!-- The other end of a connection wraps its key manager with it. -->
    <dependency>
      <groupId>org.eclipse.jetty</groupId>
      <artifactId>jetty-util</artifactId>
    </dependency>
  </dependencies>
</project>
