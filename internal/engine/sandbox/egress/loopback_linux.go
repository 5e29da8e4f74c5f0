package egress

import (
	"fmt"
	"net/netip"

	"golang.org/x/sys/unix"
)

// Loopback brings up the only network device that a new network namespace has.
func Loopback() error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)

	ifr, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}

	ifr.SetUint16(unix.IFF_UP | unix.IFF_RUNNING)

	return unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, ifr)
}

// SetLoopback sets the nth further address of the loopback device, or the mask of it (netdevice(7)).
func SetLoopback(n int, what uint, to netip.Addr) error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)

	ifr, err := unix.NewIfreq(fmt.Sprintf("lo:%d", n))
	if err != nil {
		return err
	}

	a := to.As4()
	if err := ifr.SetInet4Addr(a[:]); err != nil {
		return err
	}

	return unix.IoctlIfreq(fd, what, ifr)
}
