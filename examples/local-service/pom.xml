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
  <artifactId>records</artifactId>
  <version>1.0</version>

  <properties>
    <cloudhsm.version>5.18.0-stand-in</cloudhsm.version>
    <!-- The tests run without AWS's jar. -->
    <maven.test.dependency.excludes>com.amazonaws:cloudhsm</maven.test.dependency.excludes>
  </properties>

  <repositories>
    <repository>
      <id>hsmbridge</id>
      <url>${project.baseUri}../../dist/maven</url>
    </repository>
  </repositories>

  <dependencies>
    <!-- Before AWS's jar, for an IDE that does not know the property above. -->
    <dependency>
      <groupId>io.hsmbridge</groupId>
      <artifactId>hsmbridge-junit</artifactId>
      <version>0.9.0</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.amazonaws</groupId>
      <artifactId>cloudhsm</artifactId>
      <version>${cloudhsm.version}</version>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-webmvc</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-test</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <finalName>records</finalName>
    <plugins>
      <plugin>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-maven-plugin</artifactId>
      </plugin>
    </plugins>
  </build>
</project>
