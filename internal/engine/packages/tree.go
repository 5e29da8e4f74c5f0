package packages

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"os"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/npm"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
	"github.com/mcphub/mcphub/internal/engine/store/projectlock"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// unbuilt is the suffix of the ID and the platform of a tree whose required install scripts have not run.
const unbuilt = "-unbuilt"

// treeID returns the name of an artifact's tree in the store.
func (pm *Manager) treeID(h store.Home, art *store.Artifact) string {
	id := art.Tree.ID(pm.platform())
	if pm.Unbuilt && !h.Trees().Has(id) && h.Trees().Has(id+unbuilt) {
		return id + unbuilt
	}

	return id
}

func (pm *Manager) fetchTree(ctx context.Context, h store.Home, art *store.Artifact, doc *Document, r *store.Runtime) error {
	id := art.Tree.ID(pm.platform())
	trees := h.Trees()

	unlock, err := projectlock.Wait(ctx, pm.Report, "fetches "+art.Identifier+" "+art.Version, func() (func(), error) { return h.LockTree(id) })
	if err != nil {
		return err
	}
	defer unlock()

	id = pm.treeID(h, art)

	have, err := trees.Note(id)
	if core.KindOf(err) == core.Integrity {
		return err
	}

	if err == nil && pm.treeUsable(ctx, h, art) { // Files are verified when they are used, and never replaced silently.
		return recordFiles(art, trees, id, have)
	}

	defer pm.progress("downloading " + art.Identifier + " " + art.Version)()

	b, err := trees.NewBuilder()
	if err != nil {
		return err
	}

	note, digest, err := pm.fillTree(ctx, b, id, art, doc, r)
	if err != nil {
		return cmp.Or(err, b.Discard())
	}

	setFiles(art, note.Platform, digest)

	return nil
}

// recordFiles adds the digest of a tree that another project has already installed to this project's lockfile entry.
func recordFiles(art *store.Artifact, trees contentstore.Store, id, note string) error {
	n := TreeNoteOf(note)
	if art.Tree.Files[n.Platform] != "" {
		return nil
	}

	if n.Digest != "" {
		setFiles(art, n.Platform, n.Digest)
		return nil
	}

	digest, err := trees.Digest(id)
	if err == nil {
		setFiles(art, n.Platform, digest)
	}

	return err
}

func setFiles(art *store.Artifact, platform, digest string) {
	if art.Tree.Files == nil {
		art.Tree.Files = map[string]string{}
	}

	art.Tree.Files[platform] = digest
}

// fillTree completes the tree of a package.
func (pm *Manager) fillTree(
	ctx context.Context, b *contentstore.Builder, id string, art *store.Artifact, doc *Document, r *store.Runtime,
) (TreeNote, string, error) {
	note := TreeNote{Type: art.Type, Name: art.Identifier, Version: art.Version, Platform: pm.platform()}

	if err := pm.unpack(ctx, b, &note, doc, r); err != nil {
		return note, "", err
	}

	if strings.HasSuffix(note.Platform, unbuilt) {
		id += unbuilt
	}

	if art.Type == model.RegistryTypeNPM && r == nil {
		pm.noteNode(ctx, &note, b.Dir(), id)
	}

	// The digest in the lockfile comes from the machine that created it. Another machine may get different files of the same
	// packages, for example on another Linux distribution, and records them as a variant. That is safe because each download was
	// checked against the lockfile.
	note.Digest = b.Digest()
	if want := art.Tree.Files[note.Platform]; want != "" && want != note.Digest {
		note.Platform += "-" + variantName(note.Digest)
	}

	about, err := json.Marshal(note)
	if err != nil {
		return note, "", err
	}

	digest, err := b.Finish(id, string(about))

	return note, digest, err
}

// variantName returns a short name for the files of a package on a machine.
func variantName(digest string) string {
	sum := sha256.Sum256([]byte(digest))
	return hex.EncodeToString(sum[:4])
}

func (pm *Manager) unpack(ctx context.Context, b *contentstore.Builder, note *TreeNote, doc *Document, r *store.Runtime) error {
	if doc.Type == model.RegistryTypePyPI {
		p := doc.request(r)

		engine, python, err := pm.engineFor(ctx, p)
		if err != nil {
			return err
		}

		note.Platform = note.Platform + "-" + python.Tag()
		note.Python = python.Path

		return engine.Install(ctx, p.Name, doc.Packages, b)
	}

	engine, err := pm.npmEngine(ctx, doc.Registry)
	if err != nil {
		return err
	}

	if !doc.OfBundle() {
		err = engine.Install(ctx, doc.Name, doc.Packages, b)
	} else if err = engine.InstallProject(ctx, doc.Needs, doc.Packages, b); err == nil {
		err = pm.copyBundle(b, doc.Bundle)
	}

	if err != nil {
		return err
	}

	if r != nil {
		engine = engine.WithNode(r.Version, func(ctx context.Context) (npm.Programs, error) { return pm.nodePrograms(ctx, r) })
	}

	skipped, err := engine.RunScripts(ctx, doc.Packages, b)
	if pm.Unbuilt && pm.Builds == nil && core.KindOf(err) == core.Invalid {
		note.Platform += unbuilt
		err = nil
	}

	if len(skipped) > 0 {
		pm.Report.Notef("%s: skipped the install scripts of %s.\n", doc.Name, core.Some(skipped, 20))
	}

	return err
}

// TreeNoteOf returns the note of a tree, or an empty one if it is damaged.
func TreeNoteOf(note string) TreeNote {
	var n TreeNote

	_ = json.Unmarshal([]byte(note), &n)

	return n
}

// TreeNote is stored with a tree.
type TreeNote struct {
	Type     string `json:"type"`
	Name     string `json:"name"`
	Version  string `json:"version"`
	Platform string `json:"platform"`
	Python   string `json:"python,omitempty"` // Python is the interpreter for which it was installed.
	Digest   string `json:"digest,omitempty"` // Digest identifies the files, so that another project need not read their list. Older notes lack it.

	Node      string `json:"node,omitempty"`      // Node is the machine's Node.js at the installation. Older notes lack it.
	NodeMajor int    `json:"nodeMajor,omitempty"` // NodeMajor is its major version.

	Runtime *store.Runtime `json:"runtime,omitempty"` // Runtime is set if the tree is Node.js or Python itself.
}

// treeUsable reports whether the store has the tree of a package, and this machine a runtime for it.
func (pm *Manager) treeUsable(ctx context.Context, h store.Home, art *store.Artifact) bool {
	t := pm.storedTree(h, art)
	return t != nil && t.Note.Platform != "" && pm.checkRuntime(ctx, art, t) == nil
}

func isRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
