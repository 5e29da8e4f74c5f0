package store

import (
	"encoding/base64"
	"encoding/hex"
	"os"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// The store contains downloads by digest: manifests as store/sha256/<hex>.json and unpacked bundles as
// store/sha512/<hex>/. They never change.

func (h Home) manifestPath(want string) string {
	return h.Path("store", "sha256", strings.TrimPrefix(want, "sha256:")+".json")
}

// SaveManifest stores the canonical manifest of a version. It fails with Integrity if the digest does not match.
func (h Home) SaveManifest(want string, data []byte) error {
	if got := digest.SHA256(data); got != want {
		return core.Errorf(core.Integrity, "the manifest has the wrong digest: expected %s, got %s", want, got).
			WithHint("try again; if the problem persists, contact the operator of the hub")
	}

	if have, err := ReadFile(h.manifestPath(want), MaxLock); err == nil && have != nil && digest.SHA256(have) == want {
		return nil
	}

	return WriteFile(h.manifestPath(want), data, 0o644)
}

// SaveName records that the hub returned a manifest for a server with a different name, because the server was renamed. This is
// stored outside the lockfile, where anyone could claim a rename to evade the recalls and policies for a name.
func (h Home) SaveName(want string, server core.Name, m *manifest.Manifest) error {
	if name, err := core.ParseTarget(m.Name); err != nil || name == server {
		return nil //nolint:nilerr // Locked.Check reports it
	}

	return WriteFile(h.namePath(want, server), nil, 0o644)
}

func (h Home) namePath(want string, server core.Name) string {
	return h.Path("store", "names", strings.TrimPrefix(digest.SHA256([]byte(want+" "+string(server))), "sha256:"))
}

// ManifestOf returns the manifest of a lockfile entry. For a renamed server, it has the name that the lockfile uses.
func (h Home) ManifestOf(id core.Name, e *Locked) (*manifest.Manifest, error) {
	m, err := h.Manifest(e.Manifest)
	if err != nil {
		return m, err
	}

	if e.Check(id, m) == nil {
		return m, nil
	}

	if _, err := os.Stat(h.namePath(e.Manifest, e.Of(id))); err == nil {
		m.Name = e.Of(id).String()
	}

	return m, nil
}

// Manifest returns a stored manifest after checking its digest. It fails with NotFound if it was never downloaded, and
// with Integrity if the file was changed.
func (h Home) Manifest(want string) (*manifest.Manifest, error) {
	if !digest.IsDigest(want) {
		return nil, core.Errorf(core.Invalid, "%.80q is not a digest", want)
	}

	path := h.manifestPath(want)

	data, err := ReadFile(path, MaxLock)
	if err != nil {
		return nil, err
	}

	if data == nil {
		return nil, core.Errorf(core.NotFound, "its manifest is not on this machine").WithHint("mcpm install")
	}

	if got := digest.SHA256(data); got != want {
		return nil, core.Errorf(core.Integrity, "its manifest does not match the lockfile").WithIssues([]core.Issue{
			{Message: "file      " + path}, {Message: "locked    " + want}, {Message: "on disk   " + got},
		}).WithHint("delete this file and run mcpm install")
	}

	m, _, err := manifest.Parse(data)

	return m, err
}

// bundlePath returns the directory of an unpacked bundle, by its integrity "sha512-<base64>".
func (h Home) bundlePath(integrity string) (string, error) {
	sum, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(integrity, "sha512-"))
	if err != nil || len(sum) != 64 || !strings.HasPrefix(integrity, "sha512-") {
		return "", core.Errorf(core.Invalid, "%.120q is not a valid digest", integrity)
	}

	return h.Path("store", "sha512", hex.EncodeToString(sum)), nil
}

// Complete reports whether the store has everything that a locked server needs on a platform.
func (h Home) Complete(l *Locked, platform string) bool { return h.Lacking(l, platform) == "" }

// Lacking returns what the store lacks to run a locked server on a platform, such as "its bundle", or "".
func (h Home) Lacking(l *Locked, platform string) string {
	if b := l.Bundle(); b != nil && !h.HasBundle(*b) {
		return "its bundle"
	}

	for _, a := range l.Artifacts {
		notInStore := a.Here(platform) && !h.Trees().Has(a.Tree.ID(platform))
		notLocked := a.Tree == nil && (a.Type == "npm" || a.Type == "pypi")

		switch {
		case notInStore || notLocked:
			return "its package " + a.Identifier
		case a.Type == "oci" && a.Integrity == "":
			return "the digest of its image " + a.Identifier
		}
	}

	for _, r := range l.RuntimesHere() {
		if !h.Trees().Has(r.ID()) {
			return "its runtime " + r.Name
		}
	}

	if _, err := h.Manifest(l.Manifest); err != nil {
		return "its manifest"
	}

	return ""
}

// RemoveManifest removes a manifest. It is downloaded again when needed.
func (h Home) RemoveManifest(want string) error {
	if !digest.IsDigest(want) {
		return core.Errorf(core.Invalid, "%.80q is not a digest", want)
	}

	return diskError(os.RemoveAll(h.manifestPath(want)))
}

// RemoveBundle removes a bundle.
func (h Home) RemoveBundle(a Artifact) error {
	dir, err := h.bundlePath(a.Integrity)
	if err != nil {
		return err
	}

	if err := h.removeBundleDir(dir); err != nil {
		return diskError(err)
	}

	if err := os.RemoveAll(dir + listingSuffix); err != nil {
		return diskError(err)
	}

	return diskError(os.RemoveAll(dir + ".tgz"))
}
