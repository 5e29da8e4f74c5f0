package sandbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/sandbox/engine"
	"github.com/mcphub/mcphub/internal/engine/sandbox/mask"
	"github.com/mcphub/mcphub/internal/engine/sandbox/trace"
	"github.com/mcphub/mcphub/internal/lib/paths"
)

// KeptHome is the name of the home directory in Spec.Keep.
const KeptHome = "home"

// Spec describes a process and its permissions.
type Spec struct {
	Command string   // Command is the absolute path of the program; in a container, any program of the image, or "" for its default.
	Args    []string // Args follows the name of the program.
	Dir     string   // Dir is absolute. The default is Home, or in a container the directory of the image.
	Env     []string // Env is complete; the process inherits nothing from its parent.
	Home    string   // Home is the absolute path of an empty directory, unless Mounts put something into it; not for containers.

	// Keep, if set, is a directory of this machine that keeps the files in Home, /tmp, and /var/tmp. Without it, they are
	// deleted when the process ends. Not for containers.
	Keep string

	// Container, if set, runs the process in a container with the files of its image instead of the system's.
	Container *Container

	// Root, if set, is a directory with an unpacked image, whose files replace the system's. Only on Linux, without a container.
	Root string

	Mounts     []Mount  // Mounts holds the visible paths in addition to the system's programs and libraries.
	Hidden     []string // Hidden holds the absolute paths that are hidden even inside a mount.
	Network    []string // Network holds the allowed destinations as "host:port", see egress.ParseRule.
	Subprocess bool     // Subprocess allows the process to start other programs.
	Listens    int      // Listens is the port of 127.0.0.1 that is forwarded to the process. It is 0 for none.
	Inside     int      // Inside is the port at which the process listens, if it differs from Listens; only on Linux and in containers.
	Publish    []int    // Publish holds further ports that are forwarded if they are free on the machine; only on Linux.
	Limits     Limits
	Waive      []string // Waive lists the elements of Aspects that need not be enforced if the machine cannot do so.

	// Links are the symbolic links through which mounts were named. Start adds them.
	Links []Link

	// Permits, if set, decides about connections that Network does not allow, concurrently. It may take long.
	Permits func(egress.Denial) bool `json:"-"`

	// Listening, if set, decides whether a port on which the process has begun to listen is published, concurrently. It may
	// wait until its context ends with the sandbox. With it, Permits also gets the connections to programs at localhost of the
	// machine while they wait. Both need Linux, and no container, bubblewrap, or Learn.
	Listening func(context.Context, Listener) bool `json:"-"`

	// Opens, if set, is called for the pages that the process wants to show in the browser, see egress.PagesHost.
	Opens func(address string) `json:"-"`

	// Unpublished, if set, is called for a permitted port that cannot be opened on the machine.
	Unpublished func(port int, err error) `json:"-"`

	// Denied, if set, is called for every refused connection, concurrently.
	Denied func(egress.Denial) `json:"-"`

	// Unreachable, if set, is called for every allowed connection that fails, concurrently.
	Unreachable func(host, port string) `json:"-"`

	// Closed, if set, is called before the start with the granted paths that the process cannot access. This happens if mcpm runs as
	// root: the process then has another user ID, and not every file system can map the owner of files.
	Closed func([]Mount) `json:"-"`

	// Lost, if set, is called at the end with the files that the process saved in its private home directory, where the user will
	// not find them. It only works on Linux, without a container.
	Lost func(names []string) `json:"-"`

	// Learn, if set, observes what the process tries to do. It does not change any permissions.
	Learn *Learn `json:"-"`
}

// Listener is a port of localhost in a sandbox that a process chose and listens on.
type Listener struct {
	Port     int
	Internal bool // It seems to be meant for other processes of the sandbox.
}

// Learn observes the process of a sandbox. Its functions are called concurrently.
type Learn struct {
	Quiet  []string                // Quiet holds the directories whose reads are not reported, in addition to the system's programs and libraries.
	Mark   string                  // Mark, if set, also reports listeners, and details such as program arguments that contain this text.
	Saw    func(trace.Attempt)     // If Saw is nil, only the proxy reports.
	Passed func(host, port string) // Passed is called for connections that the proxy allowed. Denied gets the others.
}

// Link is a symbolic link in the sandbox.
type Link struct{ At, To string }

// Mount makes a path of the machine visible at the same place. Symbolic links are resolved before, so that no process can
// change the target after the check.
type Mount struct {
	Path  string // Path is absolute; a directory or a file.
	Write bool
	At    string // At is the absolute path in a container. The default is Path.
}

// Container configures the container of a process.
type Container struct {
	Engine string // Engine is the address of the engine's socket, "unix:///run/docker.sock".
	Image  string // Image has a digest: "name@sha256:...", or "sha256:..." for a local image.
	// Program is the path of this program's build for Linux, for an engine in a virtual machine. The engine must be able to mount
	// its directory. Paths of this machine in Dir, Args, and Env become those in the container, see engine.ContainerPath.
	Program string
	Server  string // Server is the name of the server, for lists of containers.
	// Open keeps the engine's defaults for the container: its network, the image's user, a writable root, and the engine's own
	// seccomp filter. Network and all Limits except Pids must then be empty.
	Open      bool
	NoNetwork bool // With Open, NoNetwork still removes the network.
}

// Limits apply to all processes of a sandbox together, unless stated otherwise. 0 is the default.
type Limits struct {
	Memory   int64 // Memory is in bytes. The default is 1 GiB.
	Scratch  int64 // Scratch limits the bytes in temporary directories. The default is 256 MiB.
	Pids     int   // Pids limits the number of processes and threads. The default is 256.
	CPUs     int   // CPUs limits the number of processors. The default is all.
	FileSize int64 // FileSize is in bytes per written file. The default is 4 GiB.
}

const (
	maxMounts = 256
	maxRules  = 256
)

// ErrUnsupported is wrapped by errors about features that the machine lacks. Nothing was started.
var ErrUnsupported = errors.New("not supported on this machine")

// validate sets defaults and returns an error for an invalid Spec.
func (s *Spec) validate() error {
	if err := s.validatePaths(); err != nil {
		return err
	}

	if len(s.Mounts) > maxMounts || len(s.Network) > maxRules {
		return fmt.Errorf("%d mounts and %d network rules; at most %d and %d are allowed", len(s.Mounts), len(s.Network), maxMounts, maxRules)
	}

	for _, m := range s.Mounts {
		if err := s.validateMount(m); err != nil {
			return err
		}
	}

	if err := s.validatePorts(); err != nil {
		return err
	}

	for _, a := range s.Waive {
		if !slices.Contains(Aspects, a) {
			return fmt.Errorf("a sandbox does not enforce %q, only %s", a, strings.Join(Aspects, ", "))
		}
	}

	for _, p := range s.Hidden {
		if !filepath.IsAbs(p) {
			return fmt.Errorf("the hidden path %q is not absolute", p)
		}
	}

	for _, kv := range s.Env {
		if name, _, ok := strings.Cut(kv, "="); !ok || name == "" || strings.ContainsRune(kv, 0) {
			return fmt.Errorf("the environment has an entry without a name")
		}
	}

	return s.Limits.validate()
}

func (s *Spec) validateMount(m Mount) error {
	if !filepath.IsAbs(m.Path) || filepath.Clean(m.Path) != m.Path {
		return fmt.Errorf("the path %q is not absolute", m.Path)
	}

	if err := mask.OverSystem(m.Path); err != nil {
		return err
	}

	if m.At == "" {
		return nil
	}

	isClean := path.IsAbs(m.At) && path.Clean(m.At) == m.At
	if s.Container == nil || !isClean || mask.OverSystem(m.At) != nil {
		return fmt.Errorf("%s cannot be mounted at %q", m.Path, m.At)
	}

	return nil
}

func (s *Spec) validatePorts() error {
	s.Inside = cmp.Or(s.Inside, s.Listens)

	inRange := min(s.Listens, s.Inside) >= 0 && max(s.Listens, s.Inside) <= 65535
	canForward := s.Container != nil || runtime.GOOS == "linux"

	if !inRange || (s.Listens != s.Inside && !canForward) {
		return fmt.Errorf("the port %d cannot be forwarded to %d in the sandbox", s.Listens, s.Inside)
	}

	if len(s.Publish) > maxRules || slices.ContainsFunc(s.Publish, func(port int) bool { return port < 1 || port > 65535 }) {
		return fmt.Errorf("the ports %v cannot be published; at most %d from 1 to 65535 are allowed", s.Publish, maxRules)
	}

	return nil
}

// validate sets defaults, and refuses limits within which no server starts.
func (l *Limits) validate() error {
	l.Memory = cmp.Or(l.Memory, 1<<30)
	l.Scratch = cmp.Or(l.Scratch, 256<<20)
	l.FileSize = cmp.Or(l.FileSize, 4<<30)
	l.Pids = cmp.Or(l.Pids, 256)
	l.CPUs = cmp.Or(l.CPUs, runtime.NumCPU())

	tooSmall := l.Memory < 16<<20 || l.Scratch < 1<<20 || l.FileSize < 0
	tooFew := l.Pids < 4 || l.CPUs < 1

	if tooSmall || tooFew {
		return fmt.Errorf("the limits are too low: at least 16 MiB of memory, 1 MiB of temporary files, 4 processes and 1 processor")
	}

	return nil
}

// resolveLinks replaces mounts by the targets of their symbolic links, so that exactly the checked paths are mounted
// later.
func (s *Spec) resolveLinks() error {
	var out []Mount

	for _, m := range s.Mounts {
		real, err := filepath.EvalSymlinks(m.Path)
		if err != nil {
			return fmt.Errorf("cannot read the granted path %s: %w", m.Path, err)
		}

		if err := mask.OverSystem(real); err != nil {
			return err
		}

		for _, h := range s.Hidden {
			if paths.Within(h, real) {
				return fmt.Errorf("%s leads to %s, which is always hidden from servers", m.Path, real)
			}
		}

		if i := slices.IndexFunc(out, func(o Mount) bool { return o.Path == real && o.At == m.At }); i >= 0 {
			out[i].Write = out[i].Write || m.Write
		} else {
			out = append(out, Mount{real, m.Write, m.At})
		}

		if link := (Link{m.Path, real}); real != m.Path && !slices.Contains(s.Links, link) {
			s.Links = append(s.Links, link)
		}
	}

	slices.SortStableFunc(out, func(a, b Mount) int { return strings.Compare(a.Path, b.Path) })
	s.Mounts = out

	return nil
}

// isPinnedByDigest reports whether an image is identified by its digest, as "name@sha256:..." or "sha256:...".
func isPinnedByDigest(image string) bool {
	name, digest, named := strings.Cut(image, "@")
	if !named {
		return isSHA256(image)
	}

	plainName := strings.Trim(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._/:-") == ""
	if name == "" || !plainName || strings.Contains(name, "..") {
		return false
	}

	return isSHA256(digest)
}

func isSHA256(digest string) bool {
	hex, ok := strings.CutPrefix(digest, "sha256:")

	return ok && len(hex) == 64 && strings.Trim(hex, "0123456789abcdef") == ""
}

// validatePaths checks the program, the directories, and the image.
func (s *Spec) validatePaths() error {
	absolute := map[string]string{"Command": s.Command, "Home": s.Home, "Dir": cmp.Or(s.Dir, s.Home)}
	if c := s.Container; c != nil {
		if !isPinnedByDigest(c.Image) {
			return fmt.Errorf("the image %q is not pinned by digest", c.Image)
		}

		if c.Open && len(s.Network) > 0 {
			return errors.New("a container in the engine's network cannot have network rules")
		}

		if dir := engine.ContainerPath(cmp.Or(s.Dir, "/")); !path.IsAbs(dir) || path.Clean(dir) != dir {
			return fmt.Errorf("the directory %q is not an absolute path", s.Dir)
		}

		clear(absolute)
	}

	if s.Root != "" {
		absolute["Root"] = s.Root

		if s.Container != nil || runtime.GOOS != "linux" {
			return fmt.Errorf("unpacked images are %w", ErrUnsupported)
		}
	}

	for name, path := range absolute {
		if !filepath.IsAbs(path) || filepath.Clean(path) != path {
			return fmt.Errorf("%s %q is not an absolute path", name, path)
		}
	}

	if s.Container == nil {
		s.Dir = cmp.Or(s.Dir, s.Home)
	}

	return nil
}
