//go:build !linux && !darwin && !windows

package paths

// Identity returns "", because a renamed directory cannot be recognized on this system.
func Identity(string) string { return "" }
