# Runs each suite of scripts/suites.sh, including those that take too long for a pull request.
name: Suites

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - id: list
        shell: bash
        run: suites=$(make -s suites | jq -Rc 'split(" ")') && echo "suites=$suites" >>"$GITHUB_OUTPUT"

  suite:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/setup
      - run: deploy/pipeline/as-root.sh make "test-$SUITE"
        env:
          SUITE: ${{ matrix.suite }}
          MCPHUB_TEST_ALL: "1"
