# Stages 1 to 3. Deployments and releases start with them, too.
name: Test

on:
  pull_request:
  workflow_call:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  lint:
    name: 1 Code quality
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/setup
      - run: make lint
      - run: make generate && git diff --exit-code
      - run: make test-deploy-files

  test:
    name: 2 Tests
    needs: lint
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/setup
      - run: deploy/pipeline/as-root.sh make test-ci
        env: {MCPHUB_TEST_ALL: "1"}

  systems:
    name: 2 Tests on ${{ matrix.runner }}
    needs: lint
    strategy:
      fail-fast: false
      matrix:
        # GitHub's Windows runners have no Linux containers, which the sandbox needs there. WINDOWS_RUNNER names another.
        runner: [ubuntu-latest, macos-latest, "${{ vars.WINDOWS_RUNNER || 'windows-latest' }}"]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/setup
      - name: Self-test of the sandbox, and smoke test
        run: scripts/this-system.sh programs
      - if: ${{ !cancelled() && runner.os != 'Linux' }}
        run: scripts/this-system.sh packages

  security:
    name: 3 Security scans
    needs: lint
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: read
      actions: read
      security-events: write
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/setup
      - name: Known vulnerabilities
        run: make vulnerabilities
      - name: Generated requests against a running hub
        run: make test-api-clients
        env: {MCPHUB_TEST_ALL: "1"}
      - uses: github/codeql-action/init@v4
        with: {languages: go, build-mode: autobuild}
      - uses: github/codeql-action/analyze@v4
