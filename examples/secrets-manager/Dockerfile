# The image that goes to production. A real one also installs AWS's package cloudhsm-cli.
FROM docker.io/library/debian:trixie-slim
RUN apt-get update \
 && apt-get install --yes --no-install-recommends awscli \
 && install -d -o 1001 /opt/cloudhsm/etc /opt/cloudhsm/run

COPY entrypoint.sh /app/
WORKDIR /app
USER 1001
ENTRYPOINT ["./entrypoint.sh"]
