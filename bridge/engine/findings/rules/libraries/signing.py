"""Remedies for the tools that sign releases: OpenPGP, Authenticode and APKs."""

from bridge.engine.findings.rules.libraries.remedy import NO_BYTES, NO_PROVIDER, LibraryRemedy

REMEDIES = (
    LibraryRemedy(
        ("org.bouncycastle.openpgp.PGPSignatureGenerator",),
        (*NO_PROVIDER, "short-names"),
        "Sign with `HsmPgpSigner`. It names the provider CloudHSM for the signature, and keeps the digests in the JDK",
        "signing/HsmPgpSigner.java",
    ),
    LibraryRemedy(
        (
            "org.bouncycastle.openpgp.operator.jcajce.JcaPGPKeyPair",
            "org.bouncycastle.openpgp.operator.jcajce.JcaPGPKeyConverter",
        ),
        NO_BYTES,
        "BouncyCastle cannot convert a private key of the HSM to OpenPGP. To sign, use `HsmPgpSigner`, which keeps "
        "the key as an object",
        "signing/HsmPgpSigner.java",
    ),
    LibraryRemedy(
        ("net.jsign.",),
        NO_PROVIDER,
        "Pass the provider CloudHSM to `withSignatureProvider` of jsign's `AuthenticodeSigner`",
        "#jsign",
    ),
    # The command apksigner has the same places as another program that calls apksig.
    LibraryRemedy(
        ("com.android.apksig.",),
        NO_PROVIDER,
        "With the `apksigner` command, sign through SunPKCS11. In your own code, use `HsmApkKey` in place of apksig's "
        "`KeyConfig.Jca`. It names the provider CloudHSM",
        "signing/HsmApkKey.java",
    ),
    LibraryRemedy(
        ("com.android.apksig.",),
        ("ecdsa-weak-hash",),
        "apksig takes SHA-256 for the scheme v1 with each curve. Use a key on P-256, turn v1 off if your app's "
        "`minSdkVersion` is 24 or more, or pass `--enable-ecdsa-with-weak-hash-function` to `configure-jce`",
        "signing/HsmApkKey.java",
    ),
)
