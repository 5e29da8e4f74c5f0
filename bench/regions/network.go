//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// namespace is a network namespace that ends with this process and its children.
type namespace struct {
	address string
	handle  *os.File
	device  *os.File
	client  *http.Client
}

// onThread runs fn on a thread that ends afterwards, so that no other goroutine gets into its namespace.
func onThread(fn func() error) error {
	done := make(chan error)

	go func() {
		runtime.LockOSThread()

		done <- fn()
	}()

	return <-done
}

// newNamespace makes a namespace whose only route leads through a TUN device.
func newNamespace(address string) (*namespace, error) {
	n := &namespace{address: address}
	n.client = &http.Client{Timeout: time.Minute, Transport: &http.Transport{DialContext: n.dial, MaxIdleConnsPerHost: 8}}

	return n, onThread(func() (err error) {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("make a network namespace: %w", err)
		}

		if n.handle, err = os.Open("/proc/thread-self/ns/net"); err != nil {
			return err
		}

		if n.device, err = openTUN("wan"); err != nil {
			return fmt.Errorf("make a TUN device: %w", err)
		}

		script := "ip link set lo up; ip addr add " + address + "/24 dev wan; ip link set wan txqueuelen 10000 up"
		_, err = output(exec.Command("sh", "-ec", "PATH=$PATH:/usr/sbin; "+script))

		return err
	})
}

func openTUN(name string) (*os.File, error) {
	request, err := unix.NewIfreq(name)
	if err != nil {
		return nil, err
	}

	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}

	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)

	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}

	return os.NewFile(uintptr(fd), name), nil
}

// inside runs fn in the namespace. Its sockets and child processes stay there.
func (n *namespace) inside(fn func() error) error {
	return onThread(func() error {
		if err := unix.Setns(int(n.handle.Fd()), unix.CLONE_NEWNET); err != nil {
			return err
		}

		return fn()
	})
}

func (n *namespace) dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	err = n.inside(func() (err error) {
		conn, err = new(net.Dialer).DialContext(ctx, network, address)
		return err
	})

	return conn, err
}

func (n *namespace) run(cmd *exec.Cmd) (out string, err error) {
	err = n.inside(func() (err error) {
		out, err = output(cmd)
		return err
	})

	return out, err
}

// link carries IP packets between two namespaces with a delay, as netem would. Not every kernel has netem.
type link struct {
	delay time.Duration // delay applies to each direction.
	cut   atomic.Bool
}

// carry passes packets in one direction until the devices are closed.
func (l *link) carry(from, to *os.File) {
	type packet struct {
		data []byte
		due  time.Time
	}

	queue := make(chan packet, 10_000)
	defer close(queue)

	go func() {
		for p := range queue {
			time.Sleep(time.Until(p.due))

			if !l.cut.Load() {
				_, _ = to.Write(p.data) // A network may lose packets.
			}
		}
	}()

	for {
		data := make([]byte, 1500)

		n, err := from.Read(data)
		if err != nil {
			return
		}

		queue <- packet{data[:n], time.Now().Add(l.delay)}
	}
}
