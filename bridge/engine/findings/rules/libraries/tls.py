"""Remedies for servers and clients of TLS."""

from bridge.engine.findings.rules.keystore import IN_TLS, PREFER_FOR_TLS
from bridge.engine.findings.rules.libraries.remedy import ANY_LIBRARY, NO_BYTES, SEARCHES, LibraryRemedy

REMEDIES = (
    # No library's option for a provider reaches the JDK's TLS.
    LibraryRemedy(ANY_LIBRARY, ("provider-by-key-ec",), PREFER_FOR_TLS, "tls/preferred.security", IN_TLS),
    LibraryRemedy(
        ("io.grpc.netty.shaded.io.netty.handler.ssl.PemPrivateKey",),
        NO_BYTES,
        "gRPC gives the key's bytes to BoringSSL. With `GrpcSslContexts`, pass your builder to `GrpcJdkTls.build`. "
        "Otherwise start Java with the options in `grpc.options`, from that remedy's folder, in production too",
        "tls/GrpcJdkTls.java",
    ),
    LibraryRemedy(
        ("io.netty.handler.ssl.JdkDelegatingPrivateKeyMethod",),
        ("provider-by-key-ec",),
        PREFER_FOR_TLS,
        "tls/preferred.security",
    ),
    LibraryRemedy(
        (
            "io.netty.handler.ssl.PemPrivateKey",
            "io.netty.handler.ssl.SslContext.buildKeyStore",
            "io.netty.handler.ssl.JdkDelegatingPrivateKeyMethod",
        ),
        (*NO_BYTES, "key-in-other-provider"),
        "Pass your `SslContextBuilder` and a `KeyManagerFactory` to `NettyJdkTls.build`, which chooses "
        "`SslProvider.JDK`",
        "tls/NettyJdkTls.java",
    ),
    LibraryRemedy(
        ("org.apache.tomcat.util.net.",),
        NO_BYTES,
        "With the JDK's TLS, Tomcat works without the key's bytes. With OpenSSL, as in its official image, it does not "
        "start. Use `TomcatJsse`, as a bean or in the connector's `sslImplementationName`. It chooses the JDK's TLS, "
        "and refuses the settings with which that would admit other clients",
        "tls/TomcatJsse.java",
    ),
    LibraryRemedy(
        ("sun.security.ssl.X509KeyManagerImpl",),
        SEARCHES,
        "The key manager PKIX searches in each handshake. Give it a `TlsKeyStore`, which finds the keys once",
        "tls/TlsKeyStore.java",
    ),
    LibraryRemedy(
        ("org.eclipse.jetty.",),
        SEARCHES,
        "Use `HsmSslContextFactory` in place of Jetty's `SslContextFactory.Server`. It keeps "
        "Jetty's trust store, which `setSslContext` does not",
        "tls/HsmSslContextFactory.java",
    ),
    LibraryRemedy(
        ("sun.security.ssl.",),
        ("key-without-chain",),
        "Load the keystore's file that has the key's certificate, as `TlsKeyStore.load` does; `load(null, null)` gives "
        "none",
        "tls/TlsKeyStore.java",
    ),
)
