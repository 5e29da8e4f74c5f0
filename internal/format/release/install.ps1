# Installs mcpm, the package manager for MCP servers, for the current user. MCPM_INSTALL_DIR sets the directory.
# It downloads one archive, compares it with its SHA-256 digest, and adds the directory to your PATH.
# With MCPM_INSTALL_ONLY=1, it changes neither your PATH nor ~/.mcpmrc.
& {
  # Inside the block, since iex would keep them in the user's session.
  $ErrorActionPreference = 'Stop'
  $ProgressPreference = 'SilentlyContinue'

  $base = '@BASE@'
  $settings = '@SETTINGS@'
  $dir = if ($env:MCPM_INSTALL_DIR) { $env:MCPM_INSTALL_DIR } else { Join-Path $env:LOCALAPPDATA 'Programs\mcpm' }
  $arch = if ($env:PROCESSOR_ARCHITECTURE -eq 'ARM64') { 'arm64' } else { 'amd64' }

  $sums = (New-Object Net.WebClient).DownloadString("$base/SHA256SUMS")
  $line = $sums -split "`n" | Where-Object { $_ -match "^[0-9a-f]{64}  mcpm_\S+_windows_$arch\.zip\s*$" } | Select-Object -First 1
  if (-not $line) { throw "$base has no program for Windows on $arch" }
  $want, $name = $line.Trim() -split '\s+'

  $tmp = Join-Path ([IO.Path]::GetTempPath()) ([Guid]::NewGuid())
  New-Item -ItemType Directory $tmp | Out-Null
  try {
    $archive = Join-Path $tmp 'mcpm.zip'
    Invoke-WebRequest -UseBasicParsing "$base/$name" -OutFile $archive
    if ((Get-FileHash -Algorithm SHA256 $archive).Hash -ne $want) { throw "$name is damaged; try again" }

    Expand-Archive $archive $tmp
    New-Item -ItemType Directory -Force $dir | Out-Null
    Copy-Item -Force (Join-Path $tmp 'mcpm.exe') (Join-Path $dir 'mcpm.exe')
  } finally {
    Remove-Item -Recurse -Force $tmp
  }

  $rc = Join-Path $HOME '.mcpmrc'
  $configure = $env:MCPM_INSTALL_ONLY -ne '1'
  if ($configure -and $settings) {
    if (Test-Path $rc) { Write-Host "Your settings are unchanged. To use this hub, add this to ${rc}: $settings" }
    else { [IO.File]::WriteAllText($rc, "$settings`n") }
  }

  $path = [Environment]::GetEnvironmentVariable('Path', 'User')
  if ($configure -and ($path -split ';') -notcontains $dir) {
    [Environment]::SetEnvironmentVariable('Path', "$path;$dir".Trim(';'), 'User')
    Write-Host 'Start a new terminal to use mcpm.'
  }
  Write-Host "Installed $(& (Join-Path $dir 'mcpm.exe') version) in $dir"
}
