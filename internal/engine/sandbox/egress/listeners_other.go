//go:build !linux

package egress

import (
	"errors"
	"net/netip"
)

func queryListeners(uint16) ([]netip.Addr, error) { return nil, errors.ErrUnsupported }
