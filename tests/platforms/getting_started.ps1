# The lines of docs/reference/platforms.md for Windows. The command hsmbridge and the JDK's tools are on the PATH.

# A script cannot answer the questions of `hsmbridge init`.
$env:HSMBRIDGE_ADMIN_PASSWORD = (New-Guid).ToString('N')
$env:HSM_USER = 'alice'
$env:HSM_PASSWORD = (New-Guid).ToString('N')
hsmbridge init --keep-login

hsmbridge keytool -genkeypair -alias signer -keyalg RSA -dname CN=signer -keystore keys.p12 -storetype CloudHSM
Set-Content hello.txt hello
jar --create --file app.jar hello.txt
hsmbridge jarsigner -keystore keys.p12 -storetype CloudHSM app.jar signer
jarsigner -verify app.jar

# As in a new terminal.
$env:HSM_PASSWORD = $null
Get-Content -LiteralPath "$env:HSMBRIDGE_HOME/env.ps1" | Invoke-Expression
hsmbridge keys
exit $LASTEXITCODE
