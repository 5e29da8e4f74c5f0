//go:build !windows

package engine

import (
	"context"
	"fmt"
	"net"
)

func dialPipe(_ context.Context, name string) (net.Conn, error) {
	return nil, fmt.Errorf("the container engine at %s is a named pipe, which only Windows has", name)
}
