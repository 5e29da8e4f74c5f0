//go:build linux && (amd64 || arm64)

package sandbox

import (
	"cmp"
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/sandbox/engine"
	"github.com/mcphub/mcphub/internal/engine/sandbox/executables"
	"golang.org/x/sys/unix"
)

// This program is mounted into the container as its init process. Through the socket it gets its setup, stdin, stdout
// and stderr, so that the engine sees neither.
const (
	containerInitPath   = "/mcpm-sandbox-step"
	containerSocketPath = "/mcpm-sandbox-socket"

	engineTime = 20 * time.Second
	queueTime  = 5 * time.Minute // queueTime is the time to wait while many other containers start.
	// overheadMemory is used by the init process and the kernel.
	overheadMemory = 96 << 20
)

// pathCheck identifies a file. The init process uses it to check that the engine, which resolves links itself, mounted
// the granted file, or hid the hidden one.
type pathCheck struct {
	Path     string
	Dev, Ino uint64
	Hidden   bool // Hidden means that the path must not be this file.
	Write    bool
	source   string // source is the granted path on this machine.
}

// container is a running container.
type container struct {
	client  *engine.Client
	id      string
	control *os.File
}

// kill closes the control socket, on which the init process exits. If that does not help, the engine kills the
// container.
func (c *container) kill() {
	_ = unix.Shutdown(int(c.control.Fd()), unix.SHUT_WR)

	time.AfterFunc(time.Second, func() { _ = c.remove() })
}

func (c *container) wait(said int) (int, error) {
	if err := c.remove(); err != nil {
		return said, nil // The engine or the next start removes it.
	}

	return said, nil
}

func (c *container) remove() error {
	ctx, cancel := context.WithTimeout(context.Background(), engineTime)
	defer cancel()

	return c.client.Remove(ctx, c.id)
}

func startContainer(st *setup, rules []egress.Rule, in, out, errs *os.File) (*Process, error) {
	client, err := engine.New(st.Container.Engine)
	if err != nil {
		return nil, fmt.Errorf("a container is %w: %w", ErrUnsupported, err)
	}

	queue, cancel := context.WithTimeout(context.Background(), queueTime)
	started := engine.AcquireSlot(queue, filepath.Join(runtimeDir(), fmt.Sprintf("mcpm-start-%d", os.Getuid())), 2*runtime.NumCPU())

	cancel()

	defer started()

	ctx, cancel := context.WithTimeout(context.Background(), setupTime)
	defer cancel()

	reaped := make(chan struct{})
	go func() {
		defer close(reaped)

		_, _ = Reap(ctx, client) // Leftovers do not prevent this start.
	}()

	info, img, err := inspectEngine(ctx, client, st.Container.Image)
	if err != nil {
		return nil, err
	}

	door, err := newRendezvous()
	if err != nil {
		return nil, err
	}
	defer door.close()

	conf, err := containerConfig(st, info, img, door)
	if err != nil {
		return nil, err
	}

	setupFile, err := writeSetup(st)
	if err != nil {
		return nil, err
	}
	defer setupFile.Close()

	done := func() {}
	if info.Rootless && info.Podman {
		done = engine.AcquireSlot(ctx, filepath.Join(runtimeDir(), fmt.Sprintf("mcpm-create-%d", os.Getuid())), 1)
	}

	id, warnings, err := client.Create(ctx, conf)

	done()

	if err != nil {
		return nil, err
	}

	c := &container{client: client, id: id}
	if err := checkWarnings(st, warnings); err != nil {
		_ = c.remove()
		return nil, err
	}

	if err := client.Start(ctx, id); err != nil {
		_ = c.remove()
		return nil, err
	}

	if c.control, err = door.accept(ctx, client, id); err == nil {
		remapMounts(st, c.control)

		err = sendFiles(c.control, setupFile, in, out, errs)
	}

	if err != nil {
		_ = c.remove()
		return nil, err
	}

	door.close()
	<-reaped

	return newProcess(c, c.control, st, rules)
}

// inspectEngine requests the features of the engine and the configuration of the image at the same time.
func inspectEngine(ctx context.Context, client *engine.Client, ref string) (engine.Info, engine.Image, error) {
	type answer struct {
		info engine.Info
		err  error
	}

	said := make(chan answer, 1)

	go func() {
		info, err := client.Info(ctx)
		said <- answer{info, err}
	}()

	img, err := client.Image(ctx, ref)

	a := <-said
	if a.err != nil {
		return a.info, img, a.err
	}

	if err != nil {
		return a.info, img, fmt.Errorf("the image %s: %w", ref, err)
	}

	if a.info.OSType != "linux" || (img.Os != "" && img.Os != "linux") {
		return a.info, img, fmt.Errorf("containers of %q are %w", cmp.Or(img.Os, a.info.OSType), ErrUnsupported)
	}

	return a.info, img, nil
}

// checkWarnings returns an error if the engine ignores the limit of processes, which nothing else enforces. The init
// process also limits memory and processors.
func checkWarnings(st *setup, warnings []string) error {
	for _, w := range warnings {
		if !st.Container.Open && strings.Contains(strings.ToLower(w), "pids") {
			return st.requireEnforced(fmt.Sprintf("the engine says %.200s", w), Resources)
		}
	}

	return nil
}

// rendezvous is the socket through which a container gets its setup. Only this user can reach it, and the container,
// once.
type rendezvous struct {
	dir      string
	listener *net.UnixListener
	exe      string
}

func newRendezvous() (*rendezvous, error) {
	exe, err := staticExecutable()
	if err != nil {
		return nil, err
	}

	base := runtimeDir()
	removeStale(base)

	dir, err := os.MkdirTemp(base, fmt.Sprintf("%s%d-", runtimePrefix, os.Getpid()))
	if err != nil {
		return nil, err
	}

	d := &rendezvous{dir: dir, exe: exe}
	if d.listener, err = net.ListenUnix("unixpacket", &net.UnixAddr{Name: d.socket(), Net: "unixpacket"}); err == nil {
		err = os.Chmod(d.socket(), 0o666) // The directory is closed to all others.
	}

	if err == nil {
		err = os.Mkdir(d.empty(true), 0o555)
	}

	if err == nil {
		err = os.WriteFile(d.empty(false), nil, 0o444)
	}

	if err != nil {
		d.close()
		return nil, err
	}

	return d, nil
}

func runtimeDir() string {
	if base := os.Getenv("XDG_RUNTIME_DIR"); filepath.IsAbs(base) {
		return base
	}

	return os.TempDir()
}

// removeStale removes directories of programs that were killed. They are older than any start can take.
func removeStale(base string) {
	list, _ := filepath.Glob(filepath.Join(base, runtimePrefix+"*"))
	for _, dir := range list {
		if info, err := os.Lstat(dir); err == nil && info.IsDir() && time.Since(info.ModTime()) > maxStartTime {
			_ = os.RemoveAll(dir)
		}
	}
}

func (d *rendezvous) socket() string { return filepath.Join(d.dir, "socket") }

// empty returns the empty directory or file that covers hidden paths.
func (d *rendezvous) empty(dir bool) string {
	if dir {
		return filepath.Join(d.dir, "nothing")
	}

	return filepath.Join(d.dir, "nothing.txt")
}

// close removes the files. The container keeps those that it uses.
func (d *rendezvous) close() {
	if d.listener != nil {
		_ = d.listener.Close()
	}

	_ = os.RemoveAll(d.dir)
}

// accept waits until the init process connects, or the container ends.
func (d *rendezvous) accept(ctx context.Context, client *engine.Client, id string) (*os.File, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	ended := make(chan struct{})

	go func() {
		_ = client.Wait(ctx, id)

		close(ended)

		_ = d.listener.Close()
	}()

	conn, err := d.listener.AcceptUnix()
	if err != nil {
		select {
		case <-ended:
			return nil, fmt.Errorf("the container ended before the program started")
		default:
			return nil, err
		}
	}
	defer conn.Close()

	return conn.File()
}

// Containers returns the reason why this program cannot start containers with any engine, or nil.
func Containers() error {
	_, err := staticExecutable()
	return err
}

// staticExecutable returns the path of this program, which must be linked statically to run in any image.
func staticExecutable() (string, error) {
	exe, err := os.Executable()
	if err != nil {
		return "", err
	}

	f, err := elf.Open(exe)
	if err != nil {
		return "", fmt.Errorf("this program cannot run in a container: %w", err)
	}
	defer f.Close()

	if executables.Loader(f) != "" {
		return "", fmt.Errorf("a container is %w: %s is not linked statically; build it with CGO_ENABLED=0", ErrUnsupported, exe)
	}

	return exe, nil
}

// sendFiles sends the setup, stdin, stdout and stderr to the init process.
func sendFiles(control *os.File, files ...*os.File) error {
	fds := make([]int, len(files))
	for i, f := range files {
		fds[i] = int(f.Fd())
	}

	if err := unix.SetNonblock(int(control.Fd()), false); err != nil {
		return err
	}

	return unix.Sendmsg(int(control.Fd()), []byte{1}, unix.UnixRights(fds...), nil, 0)
}

// identify returns the identity and the mode of a path.
func identify(path string) (pathCheck, os.FileMode, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return pathCheck{}, 0, err
	}

	s, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return pathCheck{}, 0, errors.New("the file system has no inode numbers")
	}

	return pathCheck{Dev: s.Dev, Ino: s.Ino}, info.Mode(), nil
}
