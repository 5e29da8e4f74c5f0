//go:build !linux

package transport_test

func linuxMode(string) bool { return false }
