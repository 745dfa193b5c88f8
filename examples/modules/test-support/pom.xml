<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>com.example</groupId>
    <artifactId>modules</artifactId>
    <version>1.0</version>
  </parent>

  <artifactId>test-support</artifactId>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>

  <dependencies>
    <!-- Without the scope "test", so that the modules which depend on this one get it too. -->
    <dependency>
      <groupId>io.hsmbridge</groupId>
      <artifactId>hsmbridge-junit</artifactId>
      <version>0.9.0</version>
    </dependency>
  </dependencies>
</project>
