"""Remedies for servers and clients of TLS."""

from bridge.engine.findings.rules.keystore import IN_TLS, PREFER_FOR_TLS
from bridge.engine.findings.rules.libraries.remedy import ANY_LIBRARY, NO_BYTES, SEARCHES, LibraryRemedy

PAGE = "docs/java/remedies/tls.md"

REMEDIES = (
    # No library's option for a provider reaches the JDK's TLS.
    LibraryRemedy(ANY_LIBRARY, ("provider-by-key-ec",), PREFER_FOR_TLS, "tls-with-an-ec-key", IN_TLS),
    LibraryRemedy(
        ("io.grpc.netty.shaded.io.netty.handler.ssl.PemPrivateKey",),
        NO_BYTES,
        "gRPC gives the key's bytes to BoringSSL. Pass `SslProvider.JDK` to `GrpcSslContexts.configure`, or start Java "
        "with `-Dio.grpc.netty.shaded.io.netty.handler.ssl.noOpenSsl=true`",
        "grpc",
    ),
    LibraryRemedy(
        ("io.netty.handler.ssl.JdkDelegatingPrivateKeyMethod",),
        ("provider-by-key-ec",),
        PREFER_FOR_TLS,
        "tls-with-an-ec-key",
    ),
    LibraryRemedy(
        (
            "io.netty.handler.ssl.PemPrivateKey",
            "io.netty.handler.ssl.SslContext.buildKeyStore",
            "io.netty.handler.ssl.JdkDelegatingPrivateKeyMethod",
        ),
        (*NO_BYTES, "key-in-other-provider"),
        "Call `sslProvider(SslProvider.JDK)` on Netty's `SslContextBuilder`, and give it a `KeyManagerFactory`",
        "netty",
    ),
    LibraryRemedy(
        ("org.apache.tomcat.util.net.SSLUtilBase",),
        NO_BYTES,
        "Tomcat works without them, so there is nothing to do",
        "tomcat",
    ),
    LibraryRemedy(
        ("org.eclipse.jetty.",),
        SEARCHES,
        "Use the manual's class `HsmSslContextFactory` in place of Jetty's `SslContextFactory.Server`. It keeps "
        "Jetty's trust store, which `setSslContext` does not",
        "jetty",
    ),
    LibraryRemedy(
        ("sun.security.ssl.",),
        ("key-without-chain",),
        "Load the keystore's file that has the key's certificate; `load(null, null)` gives none",
        "tls-without-a-keystore-file",
    ),
    LibraryRemedy(
        ("sun.security.ssl.X509KeyManagerImpl",),
        SEARCHES,
        'The key manager PKIX searches in each handshake. Use `KeyManagerFactory.getInstance("SunX509")`',
        "the-pkix-key-manager",
    ),
)
