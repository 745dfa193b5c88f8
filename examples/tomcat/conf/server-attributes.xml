<?xml version="1.0" encoding="UTF-8"?>
<!-- Tomcat 9 and older: the connector's own attributes. ${…} comes from the environment, see bin/setenv.sh. -->
<Server port="-1">
  <Service name="Catalina">
    <!-- The private key is in the HSM, under the alias as its label; the file holds the certificate only. -->
    <Connector port="${HTTPS_PORT:-8443}" address="127.0.0.1" protocol="org.apache.coyote.http11.Http11NioProtocol"
               SSLEnabled="true" scheme="https" secure="true" sslEnabledProtocols="TLSv1.2,TLSv1.3"
               sslImplementationName="org.apache.tomcat.util.net.jsse.JSSEImplementation"
               keystoreType="CLOUDHSM" keystoreFile="${KEYSTORE:-conf/server.p12}" keystorePass="${KEYSTORE_PASSWORD}"
               keyPass="${KEYSTORE_PASSWORD}" keyAlias="${KEY_ALIAS:-tomcat}"/>
    <Engine name="Catalina" defaultHost="localhost">
      <Host name="localhost" appBase="webapps"/>
    </Engine>
  </Service>
</Server>
