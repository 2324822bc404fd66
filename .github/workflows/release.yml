name: Packages
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  test:
    uses: ./.github/workflows/ci.yml
  packages:
    needs: test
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
          # The client is the same for every CPU.
          path: |
            build/release
            !build/release/SHA256SUMS
            ${{ runner.arch != 'X64' && '!build/release/kvd-client-*' || '' }}
  image:
    needs: test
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
    needs: test
    # This runner has Helm.
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
      - run: |
          helm lint --strict conf/helm --set backup.enabled=false
          helm package conf/helm
          mv "kvd-${GITHUB_REF_NAME#v}.tgz" "kvd-${GITHUB_REF_NAME#v}-chart.tgz"
      - uses: actions/upload-artifact@v4
        with:
          name: chart
          path: kvd-*.tgz
  draft:
    needs: [packages, image, chart]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - run: sha256sum -- kvd* > SHA256SUMS
      # Workflow artifacts expire. A draft is not public until its publisher has checked it.
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." kvd* SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
