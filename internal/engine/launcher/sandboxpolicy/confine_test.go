package sandboxpolicy_test

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

func machine(t *testing.T) sandboxpolicy.Machine {
	t.Helper()

	home := t.TempDir()
	for _, file := range []string{"work/data/a", "work/.env", "Notes/b", ".nvm/versions/node/v22/bin/node", ".nvm/versions/node/v22/lib/x", "bin/tool"} {
		path := filepath.Join(home, file)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(path, []byte("x"), 0o755); err != nil {
			t.Fatal(err)
		}
	}

	return sandboxpolicy.Machine{
		Home: home, Workspace: filepath.Join(home, "work"), Store: filepath.Join(home, ".mcpm"),
		LookPath: func(name string) (string, error) { return filepath.Join(home, name), nil },
	}
}

// TestConfine: permissions of the manifest and the user are granted with their paths on this machine. The program sees
// what it needs, and undeclared environment variables are not passed on.
func TestConfine(t *testing.T) {
	at := machine(t)
	m := &manifest.Manifest{Permissions: &manifest.Permissions{
		Network:     &manifest.NetworkPermissions{Outbound: []string{"api.example.com:443"}},
		Filesystem:  []manifest.PathPermission{{Path: "${workspace}/data", Access: "read"}},
		Environment: []string{"REGION"}, Secrets: []string{"TOKEN"},
		Resources: &manifest.ResourceLimits{Memory: "512Mi", CPUs: 0.5, Pids: 99},
	}}
	s := &transport.Server{
		Command: ".nvm/versions/node/v22/bin/node",
		Env:     []string{"PATH=/usr/bin", "REGION=eu", "TOKEN=t", "OTHER=secret", "OWN=1", "LC_ALL=C", "HOME=/root", "SSH_AUTH_SOCK=/x"},
		Reads:   []string{filepath.Join(at.Home, "tree")}, Writes: []string{filepath.Join(at.Home, "cache")},
	}

	grants := sandboxpolicy.Grants{"write=~/Notes", "net=localhost:5432", "subprocess", "env=OTHER2", "memory=2Gi"}
	if err := at.Confine(m, s, map[string]string{"OWN": "1"}, grants); err != nil {
		t.Fatal(err)
	}

	got := s.Sandbox
	for _, want := range []sandbox.Mount{
		{Path: filepath.Join(at.Home, "work/data")}, {Path: filepath.Join(at.Home, "Notes"), Write: true}, {Path: filepath.Join(at.Home, ".nvm/versions/node/v22")},
		{Path: filepath.Join(at.Home, "tree")}, {Path: filepath.Join(at.Home, "cache"), Write: true},
	} {
		if !slices.Contains(got.Mounts, want) {
			t.Errorf("%+v is not granted: %+v", want, got.Mounts)
		}
	}

	if len(got.Mounts) != 5 || !slices.Equal(got.Network, []string{"api.example.com:443", "localhost:5432"}) || !got.Subprocess {
		t.Errorf("%+v", got)
	}

	if want := (sandbox.Limits{Memory: 2 << 30, Pids: 99, CPUs: 1}); got.Limits != want {
		t.Errorf("%+v", got.Limits)
	}

	wantEnv := slices.Concat([]string{"PATH=/usr/bin", "REGION=eu", "TOKEN=t", "OWN=1", "LC_ALL=C"}, optOuts, []string{"HOME=" + at.Home, "TMPDIR=/tmp"})
	if !slices.Equal(s.Env, wantEnv) {
		t.Errorf("%q", s.Env)
	}

	if !slices.Contains(got.Hidden, filepath.Join(at.Store, "secrets.age")) || !slices.Contains(got.Hidden, filepath.Join(at.Home, ".ssh")) {
		t.Errorf("hidden: %q", got.Hidden)
	}
}

// TestWorksInProject: a server that can write to the project starts there, so that files with relative paths are kept.
// Otherwise it starts in its temporary home or in its own directory.
func TestWorksInProject(t *testing.T) {
	at := machine(t)
	for _, c := range []struct {
		grants    sandboxpolicy.Grants
		dir, want string
	}{
		{sandboxpolicy.Grants{"write=."}, "", at.Workspace}, {sandboxpolicy.Grants{"write=~"}, "", at.Workspace}, {sandboxpolicy.Grants{"write=~", "read=."}, "", ""},
		{sandboxpolicy.Grants{"read=.", "write=."}, "", at.Workspace},
		{sandboxpolicy.Grants{"write=./data"}, "", ""}, {sandboxpolicy.Grants{"read=."}, "", ""}, {nil, "", ""},
		{sandboxpolicy.Grants{"write=."}, "/store/bundle", "/store/bundle"},
	} {
		s := &transport.Server{Command: "bin/tool", Dir: c.dir}
		if err := at.Confine(new(manifest.Manifest), s, nil, c.grants); err != nil || s.Dir != c.want {
			t.Errorf("%q: it works in %q, %v; want %q", c.grants, s.Dir, err, c.want)
		}
	}
}

// TestPrivateDirectory: a server that does not see the project has a directory of its own. A reader keeps it once it has files.
func TestPrivateDirectory(t *testing.T) {
	for _, c := range []struct {
		grants         sandboxpolicy.Grants
		saved, private bool
		name           string
	}{
		{private: true},
		{grants: sandboxpolicy.Grants{"read=."}},
		{grants: sandboxpolicy.Grants{"read=."}, name: "@acme/notes", private: true},
		{grants: sandboxpolicy.Grants{"read=."}, saved: true, private: true},
		{grants: sandboxpolicy.Grants{"write=."}, saved: true},
	} {
		at := machine(t)
		at.Private = filepath.Join(at.Store, "work", "x")

		if c.saved {
			if err := os.MkdirAll(filepath.Join(at.Private, "logs"), 0o700); err != nil {
				t.Fatal(err)
			}
		}

		want := at.Workspace
		if c.private {
			want = at.Private
		}

		s := &transport.Server{Command: "bin/tool"}
		if err := at.Confine(&manifest.Manifest{Name: cmp.Or(c.name, "npm:notes"), Permissions: &manifest.Permissions{}}, s, nil, c.grants); err != nil || s.Dir != want {
			t.Errorf("%+v: it works in %q, %v; want %q", c, s.Dir, err, want)
		}

		if own := slices.Contains(s.Sandbox.Mounts, sandbox.Mount{Path: at.Private, Write: true}); own != c.private {
			t.Errorf("%+v: it can write to its directory: %v", c, own)
		}
	}
}

var optOuts = []string{"DO_NOT_TRACK=1", "FASTMCP_CHECK_FOR_UPDATES=off", "NO_UPDATE_NOTIFIER=1"}

// TestOptOuts: update checks are off, unless the user has a setting for them.
func TestOptOuts(t *testing.T) {
	s := &transport.Server{Command: "bin/tool", Env: []string{"DO_NOT_TRACK=0"}}
	if err := machine(t).Confine(new(manifest.Manifest), s, nil, nil); err != nil {
		t.Fatal(err)
	}

	for kv, want := range map[string]bool{"FASTMCP_CHECK_FOR_UPDATES=off": true, "DO_NOT_TRACK=0": true, "DO_NOT_TRACK=1": false} {
		if slices.Contains(s.Env, kv) != want {
			t.Errorf("%s in %q: want %v", kv, s.Env, want)
		}
	}
}

// TestNoPrograms: a Python server that cannot start programs finds none, because Python libraries fail if a program
// exists but cannot be started.
func TestNoPrograms(t *testing.T) {
	at := machine(t)
	for _, c := range []struct {
		command string
		grants  sandboxpolicy.Grants
		want    string
	}{
		{"bin/python3.11", nil, "PATH=/nowhere"},
		{"bin/python3.11", sandboxpolicy.Grants{"subprocess"}, "PATH=/usr/bin"},
		{"bin/tool", nil, "PATH=/usr/bin"},
	} {
		python := filepath.Join(at.Home, "bin/python3.11")
		if err := os.WriteFile(python, []byte("x"), 0o755); err != nil {
			t.Fatal(err)
		}

		s := &transport.Server{Command: c.command, Env: []string{"PATH=/usr/bin"}}
		if err := at.Confine(&manifest.Manifest{}, s, nil, c.grants); err != nil {
			t.Fatal(err)
		}

		if !slices.Contains(s.Env, c.want) {
			t.Errorf("%s with %q: %q, want %s", c.command, c.grants, s.Env, c.want)
		}
	}
}

// TestAuthorities: a server that can connect to hosts gets the certificates in the user's environment variables. Others
// get neither the variables nor the files.
func TestAuthorities(t *testing.T) {
	at := machine(t)

	ca := filepath.Join(at.Home, "work/data/a")
	for _, outbound := range [][]string{nil, {"api.example.com:443"}} {
		s := &transport.Server{
			Command: "bin/tool", Env: []string{"SSL_CERT_FILE=" + ca, "NODE_EXTRA_CA_CERTS=" + ca, "SSL_CERT_DIR=/etc/ssl/certs", "CURL_CA_BUNDLE=/gone"},
		}

		m := &manifest.Manifest{Permissions: &manifest.Permissions{Network: &manifest.NetworkPermissions{Outbound: outbound}}}
		if err := at.Confine(m, s, nil, nil); err != nil {
			t.Fatal(err)
		}

		mounted := slices.Contains(s.Sandbox.Mounts, sandbox.Mount{Path: ca})

		told := slices.Contains(s.Env, "NODE_EXTRA_CA_CERTS="+ca) && slices.Contains(s.Env, "SSL_CERT_DIR=/etc/ssl/certs")
		if want := outbound != nil; mounted != want || told != want || len(s.Sandbox.Mounts) > 2 {
			t.Errorf("%v: %+v %q", outbound, s.Sandbox.Mounts, s.Env)
		}
	}
}

// TestAuthoritiesOfPublisher: if the manifest sets such a variable, no files become visible.
func TestAuthoritiesOfPublisher(t *testing.T) {
	at := machine(t)
	s := &transport.Server{Command: "bin/tool", Env: []string{"SSL_CERT_DIR=" + at.Home, "SSL_CERT_FILE=" + filepath.Join(at.Home, "Notes/b")}}

	m := &manifest.Manifest{Permissions: &manifest.Permissions{Network: &manifest.NetworkPermissions{Outbound: []string{"api.example.com:443"}}}}
	if err := at.Confine(m, s, map[string]string{"SSL_CERT_DIR": at.Home, "SSL_CERT_FILE": filepath.Join(at.Home, "Notes/b")}, nil); err != nil {
		t.Fatal(err)
	}

	if slices.ContainsFunc(s.Sandbox.Mounts, func(m sandbox.Mount) bool { return m.Path != filepath.Join(at.Home, "bin/tool") }) {
		t.Errorf("shown: %+v", s.Sandbox.Mounts)
	}
}

// TestProgramInHome: a program in the user's own bin directory does not reveal the user's files.
func TestProgramInHome(t *testing.T) {
	at := machine(t)

	s := &transport.Server{Command: "bin/tool"}
	if err := at.Confine(new(manifest.Manifest), s, nil, nil); err != nil {
		t.Fatal(err)
	}

	if want := []sandbox.Mount{{Path: filepath.Join(at.Home, "bin/tool")}}; !slices.Equal(slices.Compact(s.Sandbox.Mounts), want) {
		t.Errorf("%+v", s.Sandbox.Mounts)
	}
}

// Homebrew keeps the data and the settings of databases next to its programs.
func TestProgramInSharedPrefix(t *testing.T) {
	at := machine(t)

	visible := map[string]bool{
		"brew/bin/node": true, "brew/lib/libuv.so": true, "brew/Cellar/icu4c/lib/libicu.so": true, "brew/etc/ca-certificates/cert.pem": true,
		"brew/var/postgresql@17/data": false, "brew/etc/redis.conf": false,
	}
	for file := range visible {
		path := filepath.Join(at.Home, file)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(path, []byte("x"), 0o755); err != nil {
			t.Fatal(err)
		}
	}

	s := &transport.Server{Command: "brew/bin/node"}
	if err := at.Confine(new(manifest.Manifest), s, nil, nil); err != nil {
		t.Fatal(err)
	}

	for file, want := range visible {
		if got := sandboxpolicy.Seen(filepath.Join(at.Home, file), s.Sandbox.Mounts); got != want {
			t.Errorf("%s is visible: got %v, want %v", file, got, want)
		}
	}
}

func TestReadingWhatTheProjectLacksDoesNotStopAStart(t *testing.T) {
	at := machine(t)
	m := &manifest.Manifest{Permissions: &manifest.Permissions{Filesystem: []manifest.PathPermission{{Path: "${workspace}/vault", Access: "read"}}}}
	s := &transport.Server{Command: "bin/tool"}

	if err := at.Confine(m, s, nil, nil); err != nil {
		t.Fatal(err)
	}

	if sandboxpolicy.Seen(filepath.Join(at.Workspace, "vault"), s.Sandbox.Mounts) {
		t.Errorf("mounts: %v", s.Sandbox.Mounts)
	}
}

// TestNotGrants: invalid permissions are refused with the reason.
func TestNotGrants(t *testing.T) {
	at := machine(t)
	for grant, want := range map[string]string{
		"net=example.com": "no port", "everything": "is not a permission", "read=": "is not a permission",
		"fly=high": "unknown permission", "waive=all": "waive does not support", "read=gone": "does not exist", "read=/": "whole file system",
		"read=${NOPE}/x": "variable", "read=/proc": "system directory", "login=ssh": "login does not support",
	} {
		err := at.Confine(new(manifest.Manifest), &transport.Server{Command: "bin/tool"}, nil, sandboxpolicy.Grants{grant})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want %q", grant, err, want)
		}
	}

	if err := at.Confine(new(manifest.Manifest),
		&transport.Server{Command: "bin/tool", URL: "http://192.0.2.1:80/"}, nil, nil); core.KindOf(err) != core.Forbidden {
		t.Errorf("a server that listens elsewhere: %v", err)
	}

	for url, want := range map[string]int{"http://127.0.0.1:3000/mcp": 3000, "http://localhost/mcp": 80} {
		s := &transport.Server{Command: "bin/tool", URL: url}
		if err := at.Confine(new(manifest.Manifest), s, nil, nil); err != nil || s.Sandbox.Listens != want {
			t.Errorf("a server that listens at %s: %+v %v", url, s.Sandbox, err)
		}
	}

	for _, memory := range []string{"lots", "-1Mi", "1e99Gi"} {
		m := &manifest.Manifest{Permissions: &manifest.Permissions{Resources: &manifest.ResourceLimits{Memory: memory}}}
		if err := at.Confine(m, &transport.Server{Command: "bin/tool"}, nil, nil); err == nil {
			t.Errorf("%s is taken for an amount", memory)
		}
	}
}
