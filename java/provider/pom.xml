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

  <artifactId>hsmbridge</artifactId>
  <name>hsmbridge</name>
  <description>The JCE provider of hsmbridge, an emulated AWS CloudHSM</description>

  <properties>
    <module>com.amazonaws.cloudhsm.jce</module>
    <internal>io.hsmbridge.connection:io.hsmbridge.engine:io.hsmbridge.hosted:io.hsmbridge.json:io.hsmbridge.key:io.hsmbridge.launcher:io.hsmbridge.locate:io.hsmbridge.socket:io.hsmbridge.software:io.hsmbridge.spi:io.hsmbridge.text</internal>
  </properties>

  <build>
    <sourceDirectory>../src/main/java</sourceDirectory>
    <resources>
      <resource>
        <directory>../src/main/resources</directory>
      </resource>
      <resource>
        <directory>../../bridge/locate</directory>
        <includes><include>which_hsm_and_config_keys.properties</include></includes>
        <targetPath>io/hsmbridge/locate</targetPath>
      </resource>
    </resources>
  </build>
</project>
