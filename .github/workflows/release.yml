name: Packages
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  packages:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # The packages bundle this image's Node. The storage engine is compiled here, and must run on Debian 12.
    container: node:lts-bookworm
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - run: git config --global --add safe.directory "$PWD"
      - run: npm run release -- "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v4
        with:
          name: packages-${{ runner.arch }}
          path: build/release
  image:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - run: |
          image="kvd:${GITHUB_REF_NAME#v}"
          docker build -f conf/container/Dockerfile -t "$image" .
          docker run --rm --read-only "$image" kvd --version | grep -F "${GITHUB_REF_NAME#v}"
          docker save "$image" | gzip > "kvd-${GITHUB_REF_NAME#v}-image-$(dpkg --print-architecture).tar.gz"
      - uses: actions/upload-artifact@v4
        with:
          name: image-${{ runner.arch }}
          path: kvd-*-image-*.tar.gz
  chart:
    # This runner has Helm.
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
      - run: helm lint --strict conf/helm && helm package conf/helm && test -e "kvd-${GITHUB_REF_NAME#v}.tgz"
      - uses: actions/upload-artifact@v4
        with:
          name: chart
          path: kvd-*.tgz
