<?xml version="1.0" encoding="UTF-8"?>
<!-- Tomcat 9 and newer. ${…} comes from the environment, see bin/setenv.sh. -->
<Server port="-1">
  <Service name="Catalina">
    <!-- Use the JDK's TLS even if Tomcat has OpenSSL, which needs the key's bytes. In production, name the remedy
         TomcatJsse instead: it also refuses renegotiation, and the settings for mutual TLS that the JDK ignores. -->
    <Connector port="${HTTPS_PORT:-8443}" address="127.0.0.1" protocol="org.apache.coyote.http11.Http11NioProtocol"
               SSLEnabled="true" scheme="https" secure="true"
               sslImplementationName="org.apache.tomcat.util.net.jsse.JSSEImplementation">
      <SSLHostConfig protocols="TLSv1.2+TLSv1.3">
        <!-- The private key is in the HSM, under the alias as its label; the file holds the certificate only. -->
        <Certificate certificateKeystoreType="CLOUDHSM"
                     certificateKeystoreFile="${KEYSTORE:-conf/server.p12}"
                     certificateKeystorePassword="${KEYSTORE_PASSWORD}"
                     certificateKeyPassword="${KEYSTORE_PASSWORD}"
                     certificateKeyAlias="${KEY_ALIAS:-tomcat}"/>
      </SSLHostConfig>
    </Connector>
    <Engine name="Catalina" defaultHost="localhost">
      <Host name="localhost" appBase="webapps"/>
    </Engine>
  </Service>
</Server>
