package testenv

import (
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
)

// No system picks a port between 20000 and 32000 for a connection, or for a listener on port 0. Tests get those of the
// lower half, and the upper half has a lock for each.
const firstPort, ports = 20000, 6000

// claims keeps the sockets that reserve ports open until the process ends.
var claims struct {
	sync.Mutex
	sockets []net.Listener
}

// Port returns a TCP port of 127.0.0.1 on which nothing listens, and which no other test gets while this process runs. Use it
// for a program that cannot listen on port 0, or for a connection that must be refused. Like httptest.NewServer, it panics if
// no port is free.
func Port() int {
	start := rand.IntN(ports)

	for i := range ports {
		port := firstPort + (start+i)%ports
		if claim(port) {
			return port
		}
	}

	panic("testenv: no port is free")
}

// Address returns 127.0.0.1 with a new Port.
func Address() string { return addressOf(Port()) }

func addressOf(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

// claim uses a listener on another port as a lock, which works between processes and users, and ends with its process.
func claim(port int) bool {
	lock, err := net.Listen("tcp", addressOf(port+ports))
	if err != nil {
		return false
	}

	// A listener would be no safe test: a child that starts at that moment keeps it open for a while.
	conn, err := net.Dial("tcp", addressOf(port))
	if err == nil {
		conn.Close()
		lock.Close()

		return false
	}

	claims.Lock()
	defer claims.Unlock()

	claims.sockets = append(claims.sockets, lock)

	return true
}
