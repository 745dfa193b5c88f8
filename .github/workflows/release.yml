# A tag publishes a release. Started by hand, this is a dry run that needs no secrets. See docs/development/releasing.md.
name: release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash
env:
  PROJECT_URL: ${{ github.server_url }}/${{ github.repository }}
jobs:
  packages:
    strategy:
      matrix:
        # Only the client's tree must be built on its own kind of processor.
        include:
          - {system: ubuntu-24.04, name: packages, path: dist, runtimes: "${{ vars.PLATFORMS || 'all' }}"}
          - {system: ubuntu-24.04-arm, name: client-arm, path: dist/client, runtimes: this}
    runs-on: ${{ matrix.system }}
    steps:
      - uses: actions/checkout@v7
      - name: Compare the tag with the version
        if: github.event_name == 'push'
        run: |
          grep -qxF "__version__ = \"${GITHUB_REF_NAME#v}\"" bridge/__init__.py \
            || { echo "The tag $GITHUB_REF_NAME is not the version in bridge/__init__.py."; exit 1; }
      - uses: actions/setup-python@v7
        with: {python-version: "3.15"}
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25}
      - run: make packages
        env:
          PLATFORMS: ${{ matrix.runtimes }}
      - uses: actions/upload-artifact@v7
        with: {name: "${{ matrix.name }}", path: "${{ matrix.path }}"}

  image:
    strategy:
      matrix:
        include:
          - {system: ubuntu-24.04, processor: amd64}
          - {system: ubuntu-24.04-arm, processor: arm64}
    runs-on: ${{ matrix.system }}
    env:
      PROCESSOR: ${{ matrix.processor }}
    steps:
      - uses: actions/checkout@v7
      # The first label links the image to the repository.
      - run: |
          docker build --file Containerfile --build-arg PROJECT_URL --tag "hsmbridge:$PROCESSOR" \
            --label "org.opencontainers.image.source=$PROJECT_URL" \
            --label "org.opencontainers.image.revision=$GITHUB_SHA" .
          docker run --detach --name hsm "hsmbridge:$PROCESSOR" --test-credentials
          timeout 120 sh -c 'until docker inspect --format "{{.State.Health.Status}}" hsm | grep -x healthy; do sleep 1; done' \
            || { docker logs hsm; exit 1; }
          docker save --output "$PROCESSOR.tar" "hsmbridge:$PROCESSOR"
      - uses: actions/upload-artifact@v7
        with: {name: "image-${{ matrix.processor }}", path: "${{ matrix.processor }}.tar"}

  # These tools have no hashes in a lock, so they get only a copy of the packages, and no secrets.
  check:
    needs: packages
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with: {python-version: "3.15"}
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25}
      - uses: actions/download-artifact@v8
        with: {name: packages, path: dist}
      - run: make check-packages test

  # Central has the most rules, so it comes first: if it refuses, nothing is published anywhere.
  central:
    if: github.event_name == 'push'
    needs: [check, image]
    runs-on: ubuntu-24.04
    environment: release
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with: {name: packages, path: dist}
      - run: .ci/central-bundle dist/maven "build/hsmbridge-$GITHUB_REF_NAME.zip"
        env:
          MAVEN_GPG_KEY: ${{ secrets.MAVEN_GPG_KEY }}
          MAVEN_GPG_PASSPHRASE: ${{ secrets.MAVEN_GPG_PASSPHRASE }}
      - run: .ci/central-upload https://central.sonatype.com "build/hsmbridge-$GITHUB_REF_NAME.zip"
        if: vars.ALREADY_ON_CENTRAL != github.ref_name
        env:
          MAVEN_CENTRAL_USERNAME: ${{ secrets.MAVEN_CENTRAL_USERNAME }}
          MAVEN_CENTRAL_PASSWORD: ${{ secrets.MAVEN_CENTRAL_PASSWORD }}

  pypi:
    needs: central
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with: {name: packages, path: packages}
      - run: mkdir dist && mv packages/*.whl packages/*.tar.gz dist
      - uses: pypa/gh-action-pypi-publish@release/v1
        # A second run of this job then completes an upload that broke off.
        with: {skip-existing: true}

  registry:
    needs: central
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      packages: write
    steps:
      - uses: actions/download-artifact@v8
        with: {pattern: image-*, merge-multiple: true}
      - env:
          TOKEN: ${{ github.token }}
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}
          release=$image:${GITHUB_REF_NAME#v}
          printf %s "$TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          for processor in amd64 arm64; do
            docker load --input "$processor.tar"
            docker tag "hsmbridge:$processor" "$release-$processor"
            docker push "$release-$processor"
          done
          docker buildx imagetools create --tag "$release" --tag "$image:latest" "$release-amd64" "$release-arm64"

  # The files that no registry takes.
  github:
    needs: [pypi, registry]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with: {name: packages}
      - uses: actions/download-artifact@v8
        with: {name: client-arm, path: client}
      - env:
          GH_TOKEN: ${{ github.token }}
        run: |
          sha256sum client/*-aarch64.tar.gz >>SHA256SUMS
          # The page has no folders.
          sed -i 's|  client/|  |' SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag \
            --notes "Before you upgrade, read [the release notes]($PROJECT_URL/blob/$GITHUB_REF_NAME/CHANGELOG.md)." \
            client/*.tar.gz hsmbridge-probe.jar ./*.cdx.json BUILT-WITH SHA256SUMS
