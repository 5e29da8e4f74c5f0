name: mcpm
description: Installs mcpm, and runs ci, audit, scan, or publish.
branding: {icon: package, color: blue}

inputs:
  command:
    description: ci, audit, scan, or publish. Without it, the action only installs mcpm.
  args:
    description: Further arguments, separated by spaces. No shell reads them; put an argument with spaces in quotes.
  registry:
    description: URL of the hub. Later steps of the job use it, too.
  token:
    description: API key. To publish without one, give the job the permission id-token write.
  working-directory:
    description: Directory of the project.
    default: .
  download-url:
    description: Where install.sh and install.ps1 are, such as the address of a release. The default is the hub.
  sarif-file:
    description: File for the findings of scan, relative to the workspace.
    default: mcpm.sarif
  upload-sarif:
    description: Upload the findings to code scanning. The job needs the permission security-events write.
    default: "false"

outputs:
  version:
    description: Version of mcpm.
    value: ${{ steps.install.outputs.version }}
  sarif-file:
    description: Path of the findings, if scan wrote any.
    value: ${{ steps.run.outputs.sarif-file }}

runs:
  using: composite
  steps:
    - id: install
      name: Install mcpm
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/deploy/action/install.sh"
      env:
        INPUT_REGISTRY: ${{ inputs.registry }}
        INPUT_DOWNLOAD_URL: ${{ inputs.download-url }}
    - id: run
      name: Run mcpm
      if: inputs.command != ''
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/deploy/action/run.sh"
      env:
        INPUT_COMMAND: ${{ inputs.command }}
        INPUT_ARGS: ${{ inputs.args }}
        INPUT_TOKEN: ${{ inputs.token }}
        INPUT_DIRECTORY: ${{ inputs.working-directory }}
        INPUT_SARIF_FILE: ${{ inputs.sarif-file }}
    # A scan with severe findings fails, and those matter most.
    - if: always() && inputs.upload-sarif == 'true' && steps.run.outputs.sarif-file != ''
      uses: github/codeql-action/upload-sarif@v4
      with:
        sarif_file: ${{ steps.run.outputs.sarif-file }}
        category: mcpm/${{ inputs.working-directory }}
