package launcher

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/programs"
)

// provideAuthor lets a server that may change a Git repository commit under the user's name. It does not get the user's
// own configuration, which may have tokens.
func (ln *Launcher) provideAuthor(ctx context.Context, s *transport.Server) error {
	if s.Sandbox == nil || s.Sandbox.Container != nil || !s.Sandbox.Subprocess || ln.OS != "linux" {
		return nil
	}

	if !slices.ContainsFunc(s.Sandbox.Mounts, func(m sandbox.Mount) bool {
		_, err := os.Stat(filepath.Join(m.Path, ".git"))
		return m.Write && err == nil
	}) {
		return nil
	}

	cmd := programs.Command(ctx, "git", "config", "--global", "--includes", "--null", "--get-regexp", `^user\.(name|email)$`)
	cmd.Dir = ln.Dir
	cmd.Env = ln.Environ()

	out, err := cmd.Output()
	if err != nil {
		return nil //nolint:nilerr // no Git, or no name
	}

	text := "[user]\n"
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", " ")

	for setting := range strings.SplitSeq(string(out), "\x00") {
		if key, value, ok := strings.Cut(strings.TrimPrefix(setting, "user."), "\n"); ok {
			text += "\t" + key + ` = "` + escape.Replace(value) + "\"\n"
		}
	}

	_, err = ln.provideFile(s.Sandbox, filepath.Join(ln.UserHome, ".gitconfig"), "gitconfig", text, 0o644)

	return err
}

// provideFile puts a file that mcpm writes into a sandbox, and links to it from at, unless the server sees another file there.
func (ln *Launcher) provideFile(spec *sandbox.Spec, at, name, text string, mode fs.FileMode) (path string, err error) {
	path, err = ln.writeProvided(name, text, mode)
	if err != nil {
		return "", err
	}

	if !sandboxpolicy.Seen(at, spec.Mounts) {
		spec.Links = append(spec.Links, sandbox.Link{At: at, To: path})
	}

	spec.Mounts = append(spec.Mounts, sandbox.Mount{Path: path})

	return path, nil
}

// writeProvided writes a file for sandboxes into a directory of its own, unless it is there already.
func (ln *Launcher) writeProvided(name, text string, mode fs.FileMode) (path string, err error) {
	h, err := ln.Home()
	if err != nil {
		return "", err
	}

	sum := sha256.Sum256([]byte(text))
	path = filepath.Join(h.Dir, "cache", "provided", hex.EncodeToString(sum[:8]), name)

	if have, err := os.ReadFile(path); err == nil && string(have) == text {
		return path, nil
	}

	return path, store.WriteFile(path, []byte(text), mode)
}
