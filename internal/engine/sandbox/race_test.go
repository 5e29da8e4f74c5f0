//go:build race && linux

package sandbox_test

// raced reports whether the race detector is enabled. It is then also in the hostile program, where each of a hundred
// processes takes seconds and hundreds of MiB, so the detector reaches the limits first.
const raced = true
