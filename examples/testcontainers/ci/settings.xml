<?xml version="1.0" encoding="UTF-8"?>
<!-- Maven takes plain HTTP from localhost only, or from a mirror. -->
<settings xmlns="http://maven.apache.org/SETTINGS/1.0.0">
  <mirrors>
    <mirror>
      <id>hsmbridge-service</id>
      <mirrorOf>hsmbridge</mirrorOf>
      <url>http://hsm:4566/maven</url>
    </mirror>
  </mirrors>
</settings>
