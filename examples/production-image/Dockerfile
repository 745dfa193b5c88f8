# The image that goes to production. Run `mvn package` first.
FROM docker.io/library/eclipse-temurin:21-jre

# A real image installs AWS's packages cloudhsm-jce and cloudhsm-cli here. These files stand in for them.
COPY aws-client/bin /opt/cloudhsm/bin
COPY aws-client/jar/target/cloudhsm-jce-5.18.1.jar /opt/cloudhsm/java/
RUN install -d -o 1001 /opt/cloudhsm/etc /opt/cloudhsm/run

COPY entrypoint.sh signer/target/signer.jar /app/
WORKDIR /app
USER 1001
ENTRYPOINT ["./entrypoint.sh"]
