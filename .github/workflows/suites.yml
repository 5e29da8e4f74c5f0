# Runs each suite of scripts/suites.sh as a job. The longest ones only run at night and by hand.
name: Suites

on:
  workflow_call:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - id: list
        name: List the suites
        run: |
          case $GITHUB_EVENT_NAME in
          schedule | workflow_dispatch) omitted='[]' ;;
          *) omitted='["compose", "kubernetes", "cloud", "pipelines"]' ;;
          esac
          suites=$(make -s suites | xargs | jq -Rc --argjson omitted "$omitted" 'split(" ") - $omitted')
          echo "suites=$suites" >>"$GITHUB_OUTPUT"

  suite:
    name: ${{ matrix.suite }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/setup
      - name: Get the keys and the address of Debian's archive, which has Wine and the files of the test images
        if: contains(fromJSON('["windows", "compose", "kubernetes"]'), matrix.suite)
        run: |
          sudo apt-get update
          sudo apt-get install --yes debian-archive-keyring
          mirror=$(docker run --rm debian:13 awk '$1 == "URIs:" { print $2; exit }' /etc/apt/sources.list.d/debian.sources)
          echo "MCPHUB_TEST_DEBIAN_MIRROR=$mirror" >>"$GITHUB_ENV"
      - run: deploy/pipeline/as-root.sh make "test-$SUITE"
        env:
          SUITE: ${{ matrix.suite }}
          MCPHUB_TEST_ALL: "1"
