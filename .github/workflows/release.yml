name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml
    permissions:
      contents: read
      actions: read
      security-events: write

  release:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    environment: release
    permissions:
      contents: write
      packages: write
      id-token: write
      attestations: write
    env:
      VERSION: ${{ github.ref_name }}
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      # Other runs can write to the cache, so a release does not use it.
      - uses: actions/setup-go@v6
        with: {go-version: 1.26.x, check-latest: true, cache: false}
      - uses: sigstore/cosign-installer@v4.0.0
      - uses: docker/setup-qemu-action@v4
      - uses: docker/setup-buildx-action@v4
      - uses: docker/login-action@v4
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - run: deploy/pipeline/release.sh build
        env:
          DIST: >-
            -url ${{ github.server_url }}/${{ github.repository }}/releases/download/${{ github.ref_name }}
            -homepage ${{ github.server_url }}/${{ github.repository }} ${{ vars.DIST_OPTIONS }}
      - run: deploy/pipeline/release.sh image
        env:
          IMAGE: ghcr.io/${{ github.repository }}
      - run: deploy/pipeline/release.sh sign
      - uses: actions/attest@v4
        with: {subject-checksums: dist/SHA256SUMS}
      - uses: actions/upload-artifact@v7
        with: {name: package-managers, path: "dist/*/**", if-no-files-found: ignore}
      - run: deploy/pipeline/release.sh publish
        env:
          GH_TOKEN: ${{ github.token }}
