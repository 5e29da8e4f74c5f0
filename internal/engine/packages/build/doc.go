// Package build runs the build steps of packages that have no compiled files for this machine: Python source
// distributions and npm packages with native code. Builds run foreign code, so each one needs the user's consent, and
// runs in a sandbox without network access that can only write to its own temporary directory.
package build
