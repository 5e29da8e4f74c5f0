name: Set up
description: Installs Go and what the tests need to install their programs.

runs:
  using: composite
  steps:
    # The line in go.mod would install Go 1.26.0, without its security fixes.
    - uses: actions/setup-go@v6
      with:
        go-version: 1.26.x
        check-latest: true
        cache-dependency-path: "**/go.sum"
    - uses: actions/setup-node@v6
      with:
        node-version: 24
    - if: runner.os == 'Linux'
      uses: mamba-org/setup-micromamba@v3
    - name: Allow user namespaces, which Ubuntu limits to programs with an AppArmor profile
      if: runner.os == 'Linux'
      shell: bash
      run: '[ ! -e /proc/sys/kernel/apparmor_restrict_unprivileged_userns ] || sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0'
