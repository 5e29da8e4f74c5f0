# deploy/test/pipelines.sh runs this pipeline with gitlab-ci-local, against a hub on 127.0.0.1.
include:
  - local: deploy/gitlab/mcpm.yml
    inputs: {command: scan, args: "--checks secrets,text", registry: "http://127.0.0.1:8080", working-directory: servers/gitlab}
  - local: deploy/gitlab/mcpm.yml
    inputs: {command: publish, stage: deploy, registry: "http://127.0.0.1:8080", working-directory: servers/gitlab}
  - local: deploy/gitlab/mcpm.yml
    inputs: {command: ci, registry: "http://127.0.0.1:8080", working-directory: project}
  - local: deploy/gitlab/mcpm.yml
    inputs: {command: audit, registry: "http://127.0.0.1:8080", working-directory: project}
