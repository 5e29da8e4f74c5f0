# The pipeline from a commit to production. It deploys only if the repository has the variable DEPLOY=true.
name: Deploy

on:
  push:
    branches: [main]

permissions:
  contents: read

concurrency: deploy

jobs:
  test:
    uses: ./.github/workflows/test.yml
    permissions:
      contents: read
      actions: read
      security-events: write

  image:
    name: 4 Image
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    outputs:
      tag: ${{ steps.version.outputs.tag }}
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: actions/setup-go@v6
        with: {go-version: 1.26.x, check-latest: true}
      - id: version
        run: tag=$(git describe --tags --always) && echo "tag=$tag" >>"$GITHUB_OUTPUT"
      - run: make image VERSION="$TAG" IMAGE="mcphub:$TAG" && docker save --output image.tar "mcphub:$TAG"
        env:
          TAG: ${{ steps.version.outputs.tag }}
      - uses: actions/upload-artifact@v7
        with: {name: image, path: image.tar, retention-days: 30}

  staging:
    name: 5 Staging, 6 Smoke tests
    if: vars.DEPLOY == 'true'
    needs: image
    uses: ./.github/workflows/roll-out.yml
    permissions: {contents: read, id-token: write}
    with:
      environment: staging
      tag: ${{ needs.image.outputs.tag }}
      new: true

  production:
    name: 7 Production, 8 Alarms
    needs: [image, staging]
    uses: ./.github/workflows/roll-out.yml
    permissions: {contents: read, id-token: write}
    with:
      environment: production
      tag: ${{ needs.image.outputs.tag }}
      new: true
