# The lines of docs/first-steps.md for Windows. The command hsmbridge and the JDK's tools are on the PATH.
Set-Content README.md 'Any file will do.'

$env:HSMBRIDGE_ADMIN_PASSWORD = (New-Guid).ToString('N')
$env:HSM_USER = 'alice'
$env:HSM_PASSWORD = (New-Guid).ToString('N')
$env:HSMBRIDGE_KEYSTORE_PASSWORD = (New-Guid).ToString('N')
hsmbridge init --keep-login
hsmbridge keytool -genkeypair -alias signer -keyalg RSA -keysize 2048 -dname CN=signer `
    -keystore keys.p12 -storetype CloudHSM `
    -storepass:env HSMBRIDGE_KEYSTORE_PASSWORD -keypass:env HSMBRIDGE_KEYSTORE_PASSWORD
jar --create --file app.jar README.md
hsmbridge jarsigner -keystore keys.p12 -storetype CloudHSM -storepass:env HSMBRIDGE_KEYSTORE_PASSWORD app.jar signer
jarsigner -verify app.jar

# As in a new terminal.
$env:HSM_PASSWORD = $null
Get-Content -LiteralPath "$env:HSMBRIDGE_HOME/env.ps1" | Invoke-Expression
hsmbridge keys
exit $LASTEXITCODE
