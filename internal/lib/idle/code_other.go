//go:build !linux

package idle

// ReleaseCode does nothing on this system.
func ReleaseCode() {}
