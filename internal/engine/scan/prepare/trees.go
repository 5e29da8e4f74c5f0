package prepare

import (
	"bufio"
	"cmp"
	"context"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// ecosystems has the names that OSV uses.
var ecosystems = map[string]string{model.RegistryTypeNPM: "npm", model.RegistryTypePyPI: "PyPI"}

// addTree fetches a locked package with its dependencies.
func (p *Preparer) addTree(ctx context.Context, t *findings.Target, art *store.Artifact) error {
	part := findings.Part{Kind: findings.PartKind(art.Type), Name: art.Type + ":" + art.Identifier + "@" + art.Version}

	var doc *packages.Document

	if art.Type != model.RegistryTypeMCPB {
		var err error
		if doc, err = packages.DocumentOf(art); err != nil {
			return err
		}

		if doc.OfBundle() {
			part.Name = "dependencies"
		}

		t.Packages = append(t.Packages, lockedIn(doc, part.Name)...)
	}

	if err := p.Packages.Fetch(ctx, &store.Locked{Artifacts: []store.Artifact{*art}}); err != nil {
		addGap(t, part.Kind, fmt.Errorf("%s could not be downloaded: %w", part.Name, err))

		if doc == nil || doc.OfBundle() {
			return nil
		}

		return p.addAlone(ctx, t, packages.Package{Type: doc.Type, Name: doc.Name, Version: doc.Version, Extras: doc.Extras, Registry: doc.Registry})
	}

	tree, err := p.Packages.OpenArtifact(art, false)
	if err != nil {
		return err
	}

	part.Dir = tree.Dir

	switch {
	case doc == nil:
		part.Name = "mcpb:" + filepath.Base(art.Identifier)
		part.Own = []string{"."}
		p.addUnlocked(t, part)

		return nil
	case doc.OfBundle():
	case doc.Type == model.RegistryTypeNPM:
		part.Own = []string{"node_modules/" + doc.Name}
		t.History.Maintainers = p.Packages.Maintainers(ctx, doc)
	default:
		part.Own = modulesOf(tree.Dir, doc.Name)
	}

	t.Parts = append(t.Parts, part)

	return nil
}

// lockedIn returns the packages of a lock.
func lockedIn(doc *packages.Document, part string) (all []findings.Package) {
	for _, key := range slices.Sorted(maps.Keys(doc.Packages)) {
		var entry struct{ Name, Version string }
		if json.Unmarshal(doc.Packages[key], &entry) != nil || key == "" {
			continue // The document was checked.
		}

		pkg := findings.Package{Ecosystem: ecosystems[doc.Type], Version: entry.Version, Part: part}

		if doc.Type == model.RegistryTypeNPM {
			const dir = "node_modules/"

			pkg.Name = cmp.Or(entry.Name, key[strings.LastIndex(key, dir)+len(dir):]) // An alias has the real name.
			pkg.Path = key
			pkg.Own = !doc.OfBundle() && key == dir+doc.Name
		} else {
			pkg.Name, _, _ = strings.Cut(key, " ")
			pkg.Own = !doc.OfBundle() && packages.SameProject(pkg.Name, doc.Name)
		}

		all = append(all, pkg)
	}

	return all
}

// modulesOf returns the paths that a project's wheel installed: whole top-level entries, or single files where another project
// shares the directory.
func modulesOf(dir, project string) []string {
	infos, _ := filepath.Glob(filepath.Join(dir, "*.dist-info")) // Store paths contain no glob characters.
	own := map[string][]string{}
	others := map[string]bool{}

	for _, info := range infos {
		name, _, _ := strings.Cut(filepath.Base(info), "-")

		for _, file := range recordPaths(filepath.Join(info, "RECORD")) {
			top, _, _ := strings.Cut(file, "/")
			if packages.SameProject(name, project) {
				own[top] = append(own[top], file)
			} else {
				others[top] = true
			}
		}
	}

	var all []string

	for _, top := range slices.Sorted(maps.Keys(own)) {
		if others[top] {
			all = append(all, own[top]...)
		} else {
			all = append(all, top)
		}
	}

	return all
}

// recordPaths returns the paths in the RECORD of a wheel.
func recordPaths(path string) (files []string) {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()

	r := csv.NewReader(bufio.NewReader(f))
	r.FieldsPerRecord = -1

	for {
		row, err := r.Read()
		if err != nil {
			return files
		}

		if filepath.IsLocal(row[0]) {
			files = append(files, row[0])
		}
	}
}
