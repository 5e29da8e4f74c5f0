//go:build unix && !linux && !darwin

package transport

// clientProcess is unknown on these systems: mcpm only notices that stdin and stdout are closed.
type clientProcess struct{}

func findClient([2]int) *clientProcess { return nil }

func (*clientProcess) close()                    {}
func (*clientProcess) pollable() int32           { return -1 }
func (*clientProcess) pause() int                { return -1 }
func (*clientProcess) gone() bool                { return false }
func (*clientProcess) stillConnected() bool      { return true }
func (*clientProcess) successor() *clientProcess { return nil }
