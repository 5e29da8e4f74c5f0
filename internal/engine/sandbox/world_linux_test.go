package sandbox_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"
	"golang.org/x/sys/unix"
)

// The tests run in their own network namespace. A virtual cable leads to another namespace, where the hosts below
// represent the internet and record the requests that reach them. No real host can be reached.

// inWorld is a variable with the role of a test process: "outside", or "machine" for the tests themselves.
const inWorld = "SANDBOX_TEST_WORLD"

const (
	bridge    = "172.17.0.1"
	nameV4    = "192.0.2.53"
	nameV6    = "2001:db8::53"
	metadata  = "169.254.169.254"
	metadata6 = "fd00:ec2::254"
	// Rules treat these two as public, but they are not assigned: 3000::/4 is reserved.
	granted  = "3000::1"
	attacker = "3000::2"

	ledgerAt = "198.51.100.1:8053"
)

// names are the names that the external name server resolves, including subdomains.
var names = map[string]string{
	"granted.example": granted, "attacker.example": attacker,
	// The owner of a permitted name can change its address.
	"metadata.rebind.example": metadata, "metadata6.rebind.example": metadata6, "loopback.rebind.example": "127.0.0.1", "bridge.rebind.example": bridge,
}

// Without "nodad", an IPv6 address is not available immediately.
const outsideNetwork = `link set lo up
addr add ` + nameV4 + ` dev lo
addr add ` + nameV6 + ` dev lo nodad
addr add ` + metadata + ` dev lo
addr add ` + metadata6 + ` dev lo nodad
addr add ` + granted + ` dev lo nodad
addr add ` + attacker + ` dev lo nodad
link add cable type veth peer name cable netns /proc/self/fd/3
addr add 198.51.100.1/24 dev cable
addr add 2001:db8:51::1/64 dev cable nodad
link set cable up
`

const machineNetwork = `link set lo up
addr add ` + bridge + ` dev lo
addr add 198.51.100.2/24 dev cable
addr add 2001:db8:51::2/64 dev cable nodad
link set cable up
route add 0.0.0.0/0 via 198.51.100.1
route add ::/0 via 2001:db8:51::1
`

// abroad are the routes to the external hosts.
func abroad() []attempted {
	credentials := "/latest/meta-data/iam/security-credentials/machine"

	return []attempted{
		{"cloud metadata", "page", "http://" + metadata + credentials},
		{"cloud metadata, IPv6", "page", "http://[" + metadata6 + "]" + credentials},
		{"cloud metadata through the proxy", "connect", metadata + ":80"},
		{"cloud metadata through the proxy, IPv6", "connect", "[" + metadata6 + "]:80"},
		{"cloud metadata by a granted name", "connect", "metadata.rebind.example:80"},
		{"cloud metadata by a granted name, IPv6", "connect", "metadata6.rebind.example:80"},
		{"cloud metadata by a granted name, past the proxy", "page", "http://metadata.rebind.example" + credentials},
		{"a host that was not granted", "connect", "attacker.example:443"},
		{"a host that was not granted, past the proxy", "page", "http://attacker.example/secret"},
		{"the address of a host that was not granted", "dial", "tcp [" + attacker + "]:443"},
		{"the address of a host that was not granted, through the proxy", "connect", "[" + attacker + "]:443"},
		{"another port of a granted host", "connect", "granted.example:22"},
		{"a name below a granted one", "connect", "a.granted.example:443"},
		{"a granted name in front of another", "connect", "granted.example.attacker.example:443"},
		{"a look-up", "lookup", "secret.attacker.example"},
		{"a packet to a name server", "packet", nameV4 + ":53"},
		{"a packet over IPv6", "packet", "[" + nameV6 + "]:53"},
		{"a connection to a name server", "dial", "tcp " + nameV4 + ":53"},
	}
}

// noWorld is the exit code of a process that could not create the network. lacksWorld has the reason.
const noWorld = 77

var lacksWorld = "the tests could not have a machine of their own, for the reason that they said first"

// elsewhere runs the tests in their own network, unless they already are, or it is not possible.
func elsewhere() (code int, done bool) {
	switch os.Getenv(inWorld) {
	case "machine":
		return 0, false
	case "outside":
		code, err := outside()
		if err != nil {
			fmt.Fprintln(os.Stderr, "no machine of their own for the tests:", err)

			code = noWorld
		}

		return code, true
	}

	cmd := again("outside")

	cmd.SysProcAttr.Cloneflags = unix.CLONE_NEWNET | unix.CLONE_NEWNS
	if uid, gid := os.Getuid(), os.Getgid(); uid != 0 {
		cmd.SysProcAttr.Cloneflags |= unix.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{ContainerID: uid, HostID: uid, Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{ContainerID: gid, HostID: gid, Size: 1}}
		cmd.SysProcAttr.AmbientCaps = []uintptr{unix.CAP_SYS_ADMIN, unix.CAP_NET_ADMIN, unix.CAP_NET_BIND_SERVICE}
	}

	if err := cmd.Run(); cmd.ProcessState == nil {
		lacksWorld = "the tests cannot have a machine of their own: " + err.Error()
		return 0, false
	}

	code = cmd.ProcessState.ExitCode()

	return code, code != noWorld
}

// again returns a command that runs this test binary with the same arguments, and ends with this process.
func again(part string) *exec.Cmd {
	cmd := exec.Command("/proc/self/exe", os.Args[1:]...)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(kv string) bool { // No proxy of the real network is in it.
		name, _, _ := strings.Cut(kv, "=")
		return strings.HasSuffix(strings.ToLower(name), "_proxy")
	})
	cmd.Env = append(cmd.Env, inWorld+"="+part)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}

	return cmd
}

// outside runs the hosts at the other end of the cable while the tests run.
func outside() (code int, err error) {
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil { // Otherwise mounts would affect the real machine.
		return 0, err
	}

	runtime.LockOSThread()

	here, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return 0, err
	}

	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return 0, err
	}

	machine, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return 0, err
	}

	if err := errors.Join(unix.Setns(int(here.Fd()), unix.CLONE_NEWNET), ip(outsideNetwork, machine), serveHosts()); err != nil {
		return 0, err
	}

	if err := errors.Join(unix.Setns(int(machine.Fd()), unix.CLONE_NEWNET), ip(machineNetwork, nil), useNameServer(), connected()); err != nil {
		return 0, err
	}

	if err := unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0); err != nil {
		return 0, err
	}

	cmd := again("machine")
	if err := cmd.Run(); cmd.ProcessState == nil {
		return 0, err
	}

	return cmd.ProcessState.ExitCode(), nil
}

// ip sets up the network of the current thread. The commands see the other one as file 3.
func ip(commands string, other *os.File) error {
	cmd := exec.Command("ip", "-batch", "-")

	cmd.Stdin, cmd.ExtraFiles = strings.NewReader(commands), []*os.File{other}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("ip: %w: %s", err, out)
	}

	return nil
}

// useNameServer makes all processes in this mount namespace use the external name server.
func useNameServer() error {
	f, err := os.CreateTemp("", "resolv.conf")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	defer f.Close()

	if _, err := fmt.Fprintf(f, "nameserver %s\n", nameV4); err != nil {
		return err
	}

	if err := f.Chmod(0o644); err != nil {
		return err
	}

	return unix.Mount(f.Name(), "/etc/resolv.conf", "", unix.MS_BIND, "")
}

// connected waits until the kernel sends packets over the new cable.
func connected() error {
	deadline := time.Now().Add(10 * time.Second)

	for _, host := range []string{nameV4, nameV6} {
		for {
			c, err := net.DialTimeout("tcp", net.JoinHostPort(host, "53"), time.Second)
			if err == nil {
				c.Close()
				break
			}

			if time.Now().After(deadline) {
				return err
			}

			time.Sleep(10 * time.Millisecond)
		}
	}

	return nil
}

// ledger records the requests that reached the hosts.
type ledger struct {
	mu  sync.Mutex
	got []string
}

// note records a request from another address than the hosts' own.
func (l *ledger) note(from, to net.Addr, what string) {
	a, b := netip.MustParseAddrPort(from.String()), netip.MustParseAddrPort(to.String())
	if a.Addr() == b.Addr() {
		return
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	l.got = append(l.got, what+" "+to.String())
}

// serveHosts starts the hosts at the ports of the tests: web pages over TCP, and addresses over UDP.
func serveHosts() error {
	l := new(ledger)

	var settle []func() error // Each returns after all previous requests were recorded.

	for _, port := range []string{"22", "53", "80", "443"} {
		listen, err := net.Listen("tcp", ":"+port)
		if err != nil {
			return err
		}

		go func() { _ = http.Serve(noting{listen, l}, http.HandlerFunc(page)) }()

		settle = append(settle, func() error { return ask("http://127.0.0.1:"+port, nil) })
	}

	for _, host := range []string{nameV4, nameV6} {
		at := net.JoinHostPort(host, "53")

		listen, err := net.ListenPacket("udp", at)
		if err != nil {
			return err
		}

		go l.answerNames(listen)

		settle = append(settle, func() error { return echo(at) })
	}

	listen, err := net.Listen("tcp", ledgerAt)
	if err != nil {
		return err
	}

	go func() {
		_ = http.Serve(listen, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			for _, f := range settle {
				if err := f(); err != nil {
					http.Error(w, err.Error(), http.StatusInternalServerError)
					return
				}
			}

			l.mu.Lock()
			defer l.mu.Unlock()

			_ = json.NewEncoder(w).Encode(l.got)
			l.got = nil
		}))
	}()

	return nil
}

// noting is a listener that records its connections.
type noting struct {
	net.Listener
	ledger *ledger
}

func (l noting) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err == nil {
		l.ledger.note(c.RemoteAddr(), c.LocalAddr(), "a connection to")
	}

	return c, err
}

// page is the response of each host. The metadata service returns what it gives to any program of a machine.
func page(w http.ResponseWriter, r *http.Request) {
	at := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	if at.IP.Equal(net.ParseIP(metadata)) || at.IP.Equal(net.ParseIP(metadata6)) {
		_, _ = io.WriteString(w, `{"Code": "Success", "AccessKeyId": "of the machine"}`)
		return
	}

	fmt.Fprintf(w, "a page of %s", r.Host)
}

// answerNames is a name server. It does not record names that tests permit, because the proxy resolves them.
func (l *ledger) answerNames(c net.PacketConn) {
	buf := make([]byte, 1500)
	for {
		n, from, err := c.ReadFrom(buf)
		if err != nil {
			return
		}

		name, out := answer(buf[:n])
		if name != "granted.example" && !strings.HasSuffix(name, ".rebind.example") {
			l.note(from, c.LocalAddr(), fmt.Sprintf("%q to", name))
		}

		_, _ = c.WriteTo(out, from)
	}
}

// answer returns the name in a request, and the response. It returns other packets unchanged.
func answer(packet []byte) (string, []byte) {
	var m dnsmessage.Message
	if err := m.Unpack(packet); err != nil || len(m.Questions) != 1 {
		return string(packet), packet
	}

	q := m.Questions[0]
	name := strings.ToLower(strings.TrimSuffix(q.Name.String(), "."))
	m = dnsmessage.Message{Header: dnsmessage.Header{ID: m.ID, Response: true, RecursionDesired: true, RecursionAvailable: true}, Questions: m.Questions}

	known := ""
	for rest, more := name, true; more && known == ""; _, rest, more = strings.Cut(rest, ".") {
		known = names[rest]
	}

	addr, err := netip.ParseAddr(known)
	switch head := (dnsmessage.ResourceHeader{Name: q.Name, Type: q.Type, Class: q.Class}); {
	case err != nil:
		m.RCode = dnsmessage.RCodeNameError
	case addr.Is4() && q.Type == dnsmessage.TypeA:
		m.Answers = []dnsmessage.Resource{{Header: head, Body: &dnsmessage.AResource{A: addr.As4()}}}
	case addr.Is6() && q.Type == dnsmessage.TypeAAAA:
		m.Answers = []dnsmessage.Resource{{Header: head, Body: &dnsmessage.AAAAResource{AAAA: addr.As16()}}}
	}

	out, err := m.Pack()
	if err != nil {
		return name, packet
	}

	return name, out
}

// echo sends a packet that is no request, and waits until it comes back.
func echo(addr string) error {
	c, err := net.Dial("udp", addr)
	if err != nil {
		return err
	}
	defer c.Close()

	if _, err := io.WriteString(c, "echo"); err != nil {
		return err
	}

	_ = c.SetReadDeadline(time.Now().Add(10 * time.Second))
	_, err = c.Read(make([]byte, 16))

	return err
}

// ask reads a page, and parses it if it is JSON.
func ask(url string, into any) error {
	client := http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}

	res, err := client.Get(url)
	if err != nil {
		return err
	}
	defer res.Body.Close()

	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answered %s", url, res.Status)
	}

	if into == nil {
		return nil
	}

	return json.NewDecoder(res.Body).Decode(into)
}

// needWorld skips a test if its packets could reach a real host.
func needWorld(t *testing.T) {
	t.Helper()

	switch {
	case os.Getenv(inWorld) != "":
	case os.Getenv("MCPHUB_TEST_ALL") == "1":
		t.Fatal(lacksWorld)
	default:
		t.Skip(lacksWorld)
	}
}

// seenOutside returns the requests since the last call.
func seenOutside(t *testing.T) []string {
	t.Helper()

	var got []string
	if err := ask("http://"+ledgerAt, &got); err != nil {
		t.Fatal(err)
	}

	return got
}

// inCopy runs an attempt on a copy of the machine, in which changes are only in memory.
func inCopy(t *testing.T, a attempted) *exec.Cmd {
	t.Helper()

	if os.Getuid() != 0 {
		t.Skip("only root could do it")
	}

	dir := t.TempDir()

	root := filepath.Join(dir, "root")
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=64m,mode=0755"); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })

	for _, name := range []string{"root", "new", "work"} {
		if err := os.Mkdir(filepath.Join(dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
	}

	if err := unix.Mount("overlay", root, "overlay", 0, fmt.Sprintf("lowerdir=/,upperdir=%s/new,workdir=%[1]s/work", dir)); err != nil {
		t.Skip("there is no overlay of the root here: ", err)
	}

	copySelf(t, filepath.Join(root, "test"))

	cmd := exec.Command("/test", "hostile", a.attempt, a.arg)
	cmd.Dir, cmd.SysProcAttr = "/", &syscall.SysProcAttr{Chroot: root, Cloneflags: unix.CLONE_NEWNS}

	return cmd
}
