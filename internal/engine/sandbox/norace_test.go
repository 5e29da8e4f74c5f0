//go:build !race && linux

package sandbox_test

// raced reports whether the race detector is enabled.
const raced = false
