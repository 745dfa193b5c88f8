# AWS's own API with the console, KMS and CloudHSM, whose first cluster is ready: see docs/clients/container.md.
FROM docker.io/library/python:3.15-slim-trixie AS build
RUN apt-get update \
 && apt-get install --yes --no-install-recommends ca-certificates openjdk-25-jdk-headless
# The addresses of mirrors, if you need them: see docs/development/releasing.md.
ARG CONDA_FORGE_MIRROR
ARG PIP_INDEX_URL
COPY java/runtime/locks/builder.txt /
RUN python3 -m venv /tools \
 && /tools/bin/pip install --no-cache-dir --requirement /builder.txt
ENV PATH=/tools/bin:$PATH
COPY . /source
WORKDIR /source
# Other images load the C libraries, so they are compiled for an old glibc.
RUN CC="python3 -m ziglang cc -target $(uname -m)-linux-gnu.2.17 -s" \
    _PYTHON_HOST_PLATFORM="manylinux_2_17_$(uname -m)" hatchling build --target wheel --directory /wheel \
 && PYTHONPATH=java/runtime python3 -m runtime_builder.build /wheel/*.whl /runtime \
 && /runtime/bin/hsmbridge install-client --shared
ARG PROJECT_URL=https://placeholder.invalid/hsmbridge
# Users of the container need no runtime in their jars.
RUN python3 java/gradle.py --no-daemon --quiet :publish :hsmbridge-testcontainers:publish \
    -Prepository=/usr/share/hsmbridge/maven

FROM docker.io/library/debian:trixie-slim
RUN apt-get update \
 && apt-get install --yes --no-install-recommends tini \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt /var/log/* \
 && install -d -m 1777 /data /client \
 && ln -s cloudhsm/runtime /opt/hsmbridge
LABEL org.opencontainers.image.title=hsmbridge org.opencontainers.image.description="An emulated AWS CloudHSM"
# The tree that stands in for AWS's client. The server runs on the Python in it.
COPY --from=build /opt/cloudhsm /opt/cloudhsm
COPY --from=build /usr/share/hsmbridge /usr/share/hsmbridge
COPY --from=build /source/bridge/jvm/hsmbridge.jar /
ENV PATH=/opt/cloudhsm/runtime/bin:/opt/cloudhsm/bin:$PATH PYTHONDONTWRITEBYTECODE=1
# The tree that each start configures. With /client, the start copies it into a volume there.
ENV HSMBRIDGE_CLIENT=/opt/cloudhsm
# Any user can have the volume. What the server writes there is for its owner only.
ENV HSMBRIDGE_HOME=/data/hsmbridge TMPDIR=/data
# The console then shows commands as they are typed outside.
ENV HSMBRIDGE_CONTAINER=1
USER 1000:1000
VOLUME /data
EXPOSE 4566 2223 2224 2225 2226
# At the address that the server has recorded, and past the proxy that Docker may set in all containers.
HEALTHCHECK --start-period=30s --interval=5s --timeout=5s \
    CMD ["python3", "-ISc", "import json, os, urllib.request as web; record = json.load(open(os.environ['HSMBRIDGE_HOME'] + '/aws/serve.json')); web.build_opener(web.ProxyHandler({})).open(record['url'] + '/console/login')"]
ENTRYPOINT ["tini", "--", "sh", "-c", "exec hsmbridge aws --foreground --ready --listen 0.0.0.0:4566 --hsm-ports 2223 \"$@\" 2>&1", "hsmbridge"]
