# A job that installs mcpm, and runs ci, audit, scan, or publish. Include this file once for each job.
spec:
  inputs:
    command:
      options: [ci, audit, scan, publish]
    args:
      description: Further arguments, separated by spaces. No shell reads them.
      default: ""
    registry:
      description: URL of the hub, without a slash at the end.
      regex: ^(https://\S+[^/]|http://(localhost|127\.0\.0\.1)(:\d+)?)$
    download-url:
      description: Where install.sh is, such as the address of a release. The default is the hub.
      regex: ^(https://\S+)?$
      default: ""
    working-directory:
      default: .
    job-prefix:
      description: The job's name is this and the command.
      default: mcpm
    stage:
      default: test
    image:
      description: An image with curl or wget, and with the runtime of your server.
      default: node:24
    rules:
      type: array
      default: [{when: on_success}]
---
"$[[ inputs.job-prefix ]]-$[[ inputs.command ]]":
  stage: $[[ inputs.stage ]]
  image: $[[ inputs.image ]]
  rules: $[[ inputs.rules ]]
  variables:
    MCPM_REGISTRY: "$[[ inputs.registry ]]"
    INPUT_COMMAND: "$[[ inputs.command ]]"
    INPUT_ARGS: "$[[ inputs.args ]]"
    INPUT_DOWNLOAD_URL: "$[[ inputs.download-url ]]"
    INPUT_DIRECTORY: "$[[ inputs.working-directory ]]"
  id_tokens:
    MCPM_ID_TOKEN:
      aud: "$[[ inputs.registry ]]"
  script:
    - |
      # Only publish may have the job's identity, because the other commands can run the code of servers.
      [ "$INPUT_COMMAND" = publish ] || unset MCPM_ID_TOKEN
      MCPM_INSTALL_DIR=$(mktemp -d)
      export MCPM_INSTALL_DIR PATH="$MCPM_INSTALL_DIR:$PATH"
      url=${INPUT_DOWNLOAD_URL:-$MCPM_REGISTRY}/install.sh
      if command -v curl >/dev/null; then curl -fsSL --retry 3 "$url"; else wget -qO- "$url"; fi >"$MCPM_INSTALL_DIR/install.sh"
      HOME=$MCPM_INSTALL_DIR sh "$MCPM_INSTALL_DIR/install.sh"
    - |
      set -f
      if [ "$INPUT_COMMAND" = scan ]; then
        mcpm -C "$INPUT_DIRECTORY" scan $INPUT_ARGS --sarif >mcpm.sarif
      else
        mcpm -C "$INPUT_DIRECTORY" "$INPUT_COMMAND" $INPUT_ARGS
      fi
  artifacts:
    when: always
    paths: [mcpm.sarif]
