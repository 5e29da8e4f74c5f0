//go:build !linux

package inflate

func prepare([]byte) {}
