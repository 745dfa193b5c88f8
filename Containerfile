# AWS's own API with the console, KMS and CloudHSM, whose first cluster is ready: see docs/containers.md.
FROM docker.io/library/debian:trixie-slim AS build
RUN apt-get update \
 && apt-get install --yes --no-install-recommends \
    ca-certificates gcc libc6-dev maven openjdk-21-jdk-headless python3-venv
COPY . /source
ENV PATH=/opt/hsmbridge/bin:$PATH
# Of botocore's 400 service models, those that are served stay. Debugging symbols and self-tests go.
RUN python3 -m venv /opt/hsmbridge \
 && pip install --no-cache-dir '/source[aws]' \
 && pip uninstall --yes pip \
 && cd /opt/hsmbridge/lib/python3*/site-packages \
 && served=$(python3 -c 'from bridge.aws.service_names import SERVICES; print(*SERVICES, sep="|")') \
 && find botocore/data -mindepth 1 -maxdepth 1 -type d -regextype egrep ! -regex ".*/($served)" -exec rm -r {} + \
 && rm -r Cryptodome/SelfTest \
 && find . -name '*.so' -exec strip --strip-unneeded {} +
ARG PROJECT_URL=https://placeholder.invalid/hsmbridge
RUN mvn --quiet --batch-mode --file /source/java/pom.xml deploy -Dmaven.javadoc.skip -Dhome="$PROJECT_URL" \
    -Drevision="$(python3 -c 'import bridge; print(bridge.__version__)')" \
    -DaltDeploymentRepository=image::file:///opt/hsmbridge/share/hsmbridge/maven

FROM docker.io/library/debian:trixie-slim
RUN apt-get update \
 && apt-get install --yes --no-install-recommends python3 tini \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt /var/log/* \
 && install -d -m 1777 /data
COPY --from=build /opt/hsmbridge /opt/hsmbridge
COPY --from=build /source/bridge/jvm/hsmbridge.jar /
# Any user can have the volume. What the server writes there is for its owner only.
ENV PATH=/opt/hsmbridge/bin:$PATH HSMBRIDGE_HOME=/data/hsmbridge TMPDIR=/data PYTHONDONTWRITEBYTECODE=1
# The console then shows commands as they are typed outside.
ENV HSMBRIDGE_CONTAINER=1
USER 1000:1000
VOLUME /data
EXPOSE 4566 2223 2224 2225 2226
# At the address that the server has recorded, and past the proxy that Docker may set in all containers.
HEALTHCHECK --start-period=30s --interval=5s --timeout=5s \
    CMD ["python3", "-ISc", "import json, os, urllib.request as web; record = json.load(open(os.environ['HSMBRIDGE_HOME'] + '/aws/serve.json')); web.build_opener(web.ProxyHandler({})).open(record['url'] + '/console/login')"]
ENTRYPOINT ["tini", "--", "sh", "-c", "exec hsmbridge aws --foreground --ready --listen 0.0.0.0:4566 --hsm-ports 2223 \"$@\" 2>&1", "hsmbridge"]
