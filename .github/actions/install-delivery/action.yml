name: Install the delivered wheel
description: Installs pytest and this machine's wheel from dist/, and tells tests/platforms about that folder.
runs:
  using: composite
  steps:
    - uses: actions/setup-python@v7
      with: {python-version: "3.15"}
    - uses: actions/setup-java@v6
      with: {distribution: temurin, java-version: 25}
    # Our wheel comes first and without the index, where the name may be a stranger's. Then its dependencies.
    - shell: bash
      run: |
        python -m pip install --no-index --no-deps --find-links dist hsmbridge
        python -m pip install --constraint constraints.txt "hsmbridge[aws]" pytest
        echo "DELIVERY=dist" >>"$GITHUB_ENV"
