package runtimes

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
)

// put makes a program and returns its directory.
func put(t *testing.T, file string) string {
	t.Helper()

	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(file, []byte("#!/bin/sh\n"), 0o755); err != nil {
		t.Fatal(err)
	}

	return filepath.Dir(file)
}

func machine(home string, env map[string]string) Machine {
	return Machine{OS: "linux", Home: home, Getenv: func(k string) string { return env[k] }, Store: filepath.Join(home, ".mcpm")}
}

// TestPath finds programs where each version manager puts them.
func TestPath(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("programs have other names")
	}

	tests := []struct {
		name  string
		files []string
		text  map[string]string
		env   map[string]string
	}{
		{
			name: "nvm, the default version", files: []string{".nvm/versions/node/v20.9.0/bin/node", ".nvm/versions/node/v22.3.0/bin/node"},
			text: map[string]string{".nvm/alias/default": "20\n"},
		},
		{
			name: "nvm, the newest version", files: []string{".nvm/versions/node/v22.3.0/bin/node", ".nvm/versions/node/v9.9.0/bin/node"},
			text: map[string]string{".nvm/alias/default": "lts/*\n"},
		},
		{name: "nvm in XDG_CONFIG_HOME", files: []string{"x/nvm/versions/node/v22.3.0/bin/node"}, env: map[string]string{"NVM_DIR": "x/nvm"}},
		{name: "fnm", files: []string{".local/share/fnm/aliases/default/bin/node", ".local/share/fnm/node-versions/v24.0.0/installation/bin/node"}},
		{name: "Volta", files: []string{".volta/tools/image/node/22.3.0/bin/node"}},
		{name: "asdf", files: []string{".asdf/installs/nodejs/22.3.0/bin/node"}},
		{name: "mise", files: []string{".local/share/mise/installs/node/22.3.0/bin/node"}},
		{name: "n", files: []string{"n/bin/node"}},
		{
			name: "pyenv, the global version", files: []string{".pyenv/versions/3.12.1/bin/python3", ".pyenv/versions/3.13.0/bin/python3"},
			text: map[string]string{".pyenv/version": "3.12.1"},
		},
		{name: "Python of asdf", files: []string{".asdf/installs/python/3.12.1/bin/python3"}},
		{
			name: "Python of uv", files: []string{
				".local/share/uv/python/cpython-3.13.1-linux-x86_64-gnu/bin/python3", ".local/share/uv/python/cpython-3.9.1-linux-x86_64-gnu/bin/python3",
			},
		},
		{name: "uv", files: []string{".local/bin/uv"}},
		{name: "bun", files: []string{".bun/bin/bun"}},
		{
			name: "remembered", files: []string{"own/node/bin/node", ".nvm/versions/node/v22.3.0/bin/node"},
			text: map[string]string{".mcpm/programs.json": `{"node": "HOME/own/node/bin"}`},
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			home := t.TempDir()
			for _, file := range tt.files {
				put(t, filepath.Join(home, file))
			}

			for file, text := range tt.text {
				put(t, filepath.Join(home, file))

				if len(text) > 0 && text[0] == '{' {
					text = `{"node": "` + home + `/own/node/bin"}`
				}

				if err := os.WriteFile(filepath.Join(home, file), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}

			env := map[string]string{"PATH": "/nothing"}
			for k, v := range tt.env {
				env[k] = filepath.Join(home, v)
			}

			dirs := filepath.SplitList(machine(home, env).Path())
			want := filepath.Dir(filepath.Join(home, tt.files[0]))

			if dirs[0] != "/nothing" || !slices.Contains(dirs, want) {
				t.Errorf("PATH is %v, it should end in %s", dirs, want)
			}

			if len(tt.files) > 1 && slices.Contains(dirs, filepath.Dir(filepath.Join(home, tt.files[1]))) {
				t.Errorf("PATH has %s, too", tt.files[1])
			}
		})
	}
}

// TestPathOfTerminal leaves the programs in PATH as they are.
func TestPathOfTerminal(t *testing.T) {
	home := t.TempDir()
	put(t, filepath.Join(home, ".nvm/versions/node/v22.3.0/bin/node"))

	mine := put(t, filepath.Join(home, "mine/node"))

	for _, name := range []string{"python3", "uv", "docker", "bun", "deno"} {
		put(t, filepath.Join(mine, name))
	}

	if got := machine(home, map[string]string{"PATH": mine}).Path(); got != mine {
		t.Errorf("PATH became %s", got)
	}
}

// TestRemember keeps the place of a program for applications that do not have it in PATH.
func TestRemember(t *testing.T) {
	home := t.TempDir()
	dir := put(t, filepath.Join(home, "opt/node-22/bin/node"))
	terminal, desktop := machine(home, map[string]string{"PATH": dir}), machine(home, map[string]string{"PATH": "/nothing"})

	if err := terminal.Remember(); err != nil {
		t.Fatal(err)
	}

	if _, err := os.Stat(terminal.Store); err == nil {
		t.Error("it made the directory of mcpm, although nothing is installed")
	}

	if err := os.Mkdir(terminal.Store, 0o700); err != nil {
		t.Fatal(err)
	}

	for _, m := range []Machine{terminal, desktop} { // The second one has no node and must not forget it.
		if err := m.Remember(); err != nil {
			t.Fatal(err)
		}
	}

	if dirs := filepath.SplitList(desktop.Path()); !slices.Contains(dirs, dir) {
		t.Errorf("PATH is %v, without %s", dirs, dir)
	}
}
