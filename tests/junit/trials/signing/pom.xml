<?xml version="1.0" encoding="UTF-8"?>
<!-- The tools that sign releases. Nothing is built. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.hsmbridge</groupId>
  <artifactId>signing</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcpg-jdk18on</artifactId>
      <version>1.87</version>
    </dependency>
    <!-- The command's jar has the API too, with a BouncyCastle of its own under another name.
         Maven cannot resolve 7.5 and 7.6, because it finds no parent POM for them. -->
    <dependency>
      <groupId>net.jsign</groupId>
      <artifactId>jsign</artifactId>
      <version>7.4</version>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>com.android.tools.build</groupId>
      <artifactId>apksig</artifactId>
      <version>9.5.3</version>
    </dependency>
  </dependencies>
</project>
