package main

import (
	"debug/buildinfo"
	"encoding/json"
	"os"
	"path/filepath"
	"time"
)

// bill writes a bill of materials in the format of CycloneDX: the modules that are linked into a program.
func (r *dist) bill(name, program string) error {
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		return err
	}

	type component struct {
		Type    string `json:"type"`
		Ref     string `json:"bom-ref,omitempty"`
		Name    string `json:"name"`
		Version string `json:"version"`
		URL     string `json:"purl,omitempty"`
	}

	all := []component{{"library", "std", "std", info.GoVersion, "pkg:golang/std@" + info.GoVersion[2:]}}

	for _, m := range info.Deps {
		if m.Replace != nil {
			m = m.Replace
		}

		at := "pkg:golang/" + m.Path + "@" + m.Version
		all = append(all, component{"library", at, m.Path, m.Version, at})
	}

	text, err := json.MarshalIndent(map[string]any{
		"$schema": "http://cyclonedx.org/schema/bom-1.6.schema.json", "bomFormat": "CycloneDX", "specVersion": "1.6", "version": 1,
		"metadata": map[string]any{
			"timestamp": r.time.Format(time.RFC3339),
			"component": component{"application", name, name, r.version, "pkg:golang/" + info.Main.Path + "@v" + r.version},
		},
		"components": all,
	}, "", "  ")
	if err != nil {
		return err
	}

	return os.WriteFile(filepath.Join(r.out, name+"_"+r.version+".cdx.json"), append(text, '\n'), 0o644)
}
