<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>com.example</groupId>
    <artifactId>production-image</artifactId>
    <version>1.0</version>
    <relativePath>../..</relativePath>
  </parent>

  <!-- A stand-in for AWS's jar, under the name that teams give it. It is never installed: it would replace yours. -->
  <groupId>com.amazonaws</groupId>
  <artifactId>cloudhsm-jce</artifactId>
  <version>5.18.1</version>

  <properties>
    <maven.install.skip>true</maven.install.skip>
  </properties>
</project>
