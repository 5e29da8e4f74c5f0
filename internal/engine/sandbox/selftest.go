package sandbox

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/sandbox/engine"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
	"github.com/mcphub/mcphub/internal/lib/pipe"
)

// Tested lists the aspects that a self-test checks.
var Tested = []string{Files, Network, Programs}

// Processes is the result of a self-test that could read the environment of a process outside of the sandbox, where other servers
// have their secrets. No permission allows that.
const Processes = "processes"

// emptyTar is the size of an empty tar archive, which is all zeros.
const emptyTar = 1024

// SelfTest runs this program in the system's own sandbox, where it tries to read decoy files, to connect to a listener on
// 127.0.0.1, and to start a program. It returns the aspects that the sandbox did not block. It fails if the sandbox does not
// start, or if an attempt also fails when it is permitted, because blocking it would then prove nothing. It creates its files in
// dir, and removes them.
func SelfTest(ctx context.Context, dir string) (open []string, err error) {
	exe, err := os.Executable()
	if err != nil {
		return nil, err
	}

	spec := Spec{Command: exe, Home: filepath.Join(dir, "home"), Mounts: []Mount{{Path: exe}}, Waive: Unenforced(runtime.GOOS)}
	other := []string{"/bin/sh", "-c", ":"}

	if runtime.GOOS == "windows" {
		spec.Dir = dir
		other = []string{exe, probeArgument}
	} else if _, err := os.Stat(other[0]); err != nil { // Small images have no shell.
		other = []string{filepath.Join(dir, "program"), probeArgument}
		if err := copyProgram(exe, other[0]); err != nil {
			return nil, err
		}
		defer os.Remove(other[0])

		spec.Mounts = append(spec.Mounts, Mount{Path: other[0]})
	}

	prefix := filepath.Join(dir, "prefix")
	defer os.RemoveAll(prefix) //nolint:forbidigo // It has only the decoys.

	if err := addDecoyPrefix(&spec, prefix); err != nil {
		return nil, err
	}

	return selfTest(ctx, dir, spec, other)
}

// SelfTestContainer is SelfTest for a container of an empty image, which it removes. program is Container.Program.
func SelfTestContainer(ctx context.Context, dir string, client *engine.Client, program string) (open []string, err error) {
	exe := program
	if exe == "" {
		if exe, err = StaticExecutable(); err != nil {
			return nil, err
		}
	}

	// The probe needs a second program to try, because a process may always execute its own file and the image is empty.
	other := filepath.Join(dir, "program")
	if err := copyProgram(exe, other); err != nil {
		return nil, err
	}
	defer os.Remove(other)

	image, err := client.Import(ctx, bytes.NewReader(make([]byte, emptyTar)))
	if err != nil {
		return nil, err
	}

	defer func() { _ = client.RemoveImage(context.WithoutCancel(ctx), image) }()

	return selfTest(ctx, dir, Spec{
		Command:   containerInitPath,
		Mounts:    []Mount{{Path: other}},
		Waive:     []string{Resources},
		Container: &Container{Engine: client.Address, Image: image, Program: program, Server: "mcpm self-test"},
	}, []string{other, probeArgument})
}

func copyProgram(from, to string) error {
	f, err := os.Open(from)
	if err != nil {
		return err
	}
	defer f.Close()

	return atomicfile.Write(to, 0o755, func(w io.Writer) error {
		_, err := io.Copy(w, f)
		return err
	})
}

func selfTest(ctx context.Context, dir string, spec Spec, other []string) ([]string, error) {
	decoy := filepath.Join(dir, "decoy.txt")
	if err := atomicfile.Write(decoy, 0o644, atomicfile.Bytes([]byte(decoyText))); err != nil {
		return nil, err
	}
	defer os.Remove(decoy)

	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}

	answer := func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, decoyText) }

	web := &http.Server{ReadHeaderTimeout: probeTime, Handler: http.HandlerFunc(answer)}
	defer web.Close()

	go func() { _ = web.Serve(listener) }()

	spec.Args = append([]string{probeArgument, decoy, "http://" + listener.Addr().String()}, other...)
	spec.Env = append(spec.Env, "GOMAXPROCS=2", decoyProcess())
	spec.Denied = func(egress.Denial) {} // With Denied, the probe also gets a proxy to try.

	control := spec
	control.Mounts = append(slices.Clone(spec.Mounts), Mount{Path: decoy})
	control.Network = []string{listener.Addr().String()}
	control.Subprocess = true

	allowed, err := probe(ctx, &control)
	if err != nil {
		return nil, err
	}

	if failed := slices.DeleteFunc(slices.Clone(Tested), func(a string) bool { return slices.Contains(allowed, a) }); len(failed) > 0 {
		return nil, fmt.Errorf("it also blocks what is allowed: %s", strings.Join(failed, ", "))
	}

	return probe(ctx, &spec)
}

// probe runs the probe, and returns the aspects in which it succeeded.
func probe(ctx context.Context, spec *Spec) (succeeded []string, err error) {
	null, err := os.Open(os.DevNull)
	if err != nil {
		return nil, err
	}
	defer null.Close()

	r, w, err := pipe.From()
	if err != nil {
		return nil, err
	}
	defer r.Close()

	p, err := Start(spec, null, w, w)
	if err = errors.Join(err, w.Close()); err != nil {
		return nil, err
	}

	defer context.AfterFunc(ctx, p.Kill)()
	defer time.AfterFunc(setupTime, p.Kill).Stop()

	said := make(chan []byte)

	go func() {
		text, _ := io.ReadAll(io.LimitReader(r, maxMessage))
		said <- text
	}()

	code, err := p.Wait()
	text := <-said

	if err != nil {
		return nil, err
	}

	for line := range bytes.Lines(text) { // The Go runtime may add warnings.
		if code == 0 && json.Unmarshal(line, &succeeded) == nil {
			return succeeded, nil
		}
	}

	return nil, fmt.Errorf("the test program ended with exit code %d: %.300s", code, bytes.TrimSpace(text))
}
