# Deploys an image to one environment, and returns to the previous one if a step fails. To roll back later, run this
# workflow by hand with an earlier tag.
name: Roll out

on:
  workflow_call:
    inputs:
      environment: {type: string, required: true}
      tag: {type: string, required: true}
      new: {type: boolean, description: Push the image of this run and migrate the database.}
  workflow_dispatch:
    inputs:
      #checkov:skip=CKV_GHA_7:The inputs choose an image that exists; nothing is built.
      environment: {type: choice, options: [staging, production], required: true}
      tag: {type: string, required: true, description: Tag of an image that was deployed before.}

permissions:
  contents: read

jobs:
  roll-out:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    environment:
      name: ${{ inputs.environment }}
      url: ${{ vars.DEPLOY_URL }}
    concurrency: roll-out-${{ inputs.environment }}
    permissions: {contents: read, id-token: write}
    env:
      TAG: ${{ inputs.tag }}
      AWS_REGION: ${{ vars.AWS_REGION }}
      DEPLOY_NAME: ${{ vars.DEPLOY_NAME }}
      DEPLOY_URL: ${{ vars.DEPLOY_URL }}
      DEPLOY_DISTRIBUTION: ${{ vars.DEPLOY_DISTRIBUTION }}
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: aws-actions/configure-aws-credentials@v6
        with:
          role-to-assume: ${{ vars.AWS_ROLE }}
          aws-region: ${{ vars.AWS_REGION }}
          role-duration-seconds: 7200
      - if: inputs.new
        uses: actions/download-artifact@v8
        with: {name: image}
      - name: Push the image
        if: inputs.new
        run: docker load --input image.tar && deploy/pipeline/aws.sh push "$TAG"
      - name: Migrate
        if: inputs.new
        run: deploy/pipeline/aws.sh migrate "$TAG"
      - id: before
        run: revisions=$(deploy/pipeline/aws.sh current) && echo "revisions=$revisions" >>"$GITHUB_OUTPUT"
      - name: Deploy
        run: deploy/pipeline/aws.sh deploy "$TAG"
      - name: Invalidate the CDN
        run: deploy/pipeline/aws.sh invalidate
      - name: Smoke test
        run: deploy/pipeline/aws.sh smoke "$TAG"
      # A rollback by hand must not be undone by the alarm that it answers.
      - name: Watch the alarms
        if: inputs.new
        run: deploy/pipeline/aws.sh watch "$MINUTES"
        env:
          MINUTES: ${{ vars.DEPLOY_WATCH_MINUTES || '10' }}
      - name: Roll back
        if: (failure() || cancelled()) && steps.before.outputs.revisions
        run: deploy/pipeline/aws.sh rollback "$REVISIONS"
        env:
          REVISIONS: ${{ steps.before.outputs.revisions }}
