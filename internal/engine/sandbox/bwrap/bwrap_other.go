//go:build !linux

// Package bwrap builds the command line of bubblewrap (bwrap) for a sandbox. It is only used on Linux.
package bwrap
