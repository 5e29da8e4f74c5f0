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
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/setup
      - run: make lint
      - run: make generate && git diff --exit-code

  quick:
    name: 2 Tests without root
    needs: lint
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/setup
      - run: make test

  test:
    name: 2 Tests, ${{ matrix.target }}
    needs: lint
    strategy:
      fail-fast: false
      matrix:
        target: [test-full, race]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/setup
      - run: deploy/pipeline/as-root.sh make "$TARGET"
        env:
          TARGET: ${{ matrix.target }}
          MCPHUB_TEST_ALL: "1"

  suites:
    name: 2 Suites
    needs: lint
    uses: ./.github/workflows/suites.yml

  systems:
    name: 2 Tests on ${{ matrix.runner }}
    needs: lint
    strategy:
      fail-fast: false
      matrix:
        # GitHub's Windows runners have no Linux containers, which the sandbox needs there. WINDOWS_RUNNER names another.
        runner: [ubuntu-24.04, macos-latest, "${{ vars.WINDOWS_RUNNER || 'windows-latest' }}"]
    runs-on: ${{ matrix.runner }}
    # Set the variable once the jobs for macOS and Windows have passed in your repository.
    continue-on-error: ${{ matrix.runner != 'ubuntu-24.04' && vars.REQUIRE_ALL_SYSTEMS != 'true' }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/setup
      - uses: actions/setup-python@v6
        with: {python-version: "3.13"}
      - name: Self-test of the sandbox, and smoke test
        run: scripts/this-system.sh programs
      - name: Install and call real servers
        if: ${{ !cancelled() }}
        run: scripts/this-system.sh servers
      - name: Tests of mcpm's packages
        if: ${{ !cancelled() && runner.os != 'Linux' }}
        run: scripts/this-system.sh packages

  vulnerabilities:
    name: 3 Known vulnerabilities
    needs: lint
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/setup
      - run: make vulnerabilities

  codeql:
    name: 3 CodeQL
    needs: lint
    # GitHub rejects the results of a private repository unless it has a license for code scanning.
    if: ${{ !github.event.repository.private || vars.CODE_SCANNING == 'true' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
      actions: read
      security-events: write
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/setup
      - uses: github/codeql-action/init@v4
        with: {languages: go, build-mode: autobuild}
      - uses: github/codeql-action/analyze@v4
