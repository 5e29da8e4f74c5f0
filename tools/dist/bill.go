package main

import (
	"debug/buildinfo"
	"encoding/json"
	"os"
	"path/filepath"
	"time"

	"github.com/mcphub/mcphub/internal/format/cyclonedx"
)

// bill writes a bill of materials in the format of CycloneDX: the modules that are linked into a program.
func (r *dist) bill(name, program string) error {
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		return err
	}

	doc := cyclonedx.New(cyclonedx.Metadata{
		Timestamp: r.time.Format(time.RFC3339),
		Component: component("application", name, name, r.version, "pkg:golang/"+info.Main.Path+"@v"+r.version),
	})
	doc.Components = append(doc.Components, component("library", "std", "std", info.GoVersion, "pkg:golang/std@"+info.GoVersion[2:]))

	for _, m := range info.Deps {
		if m.Replace != nil {
			m = m.Replace
		}

		at := "pkg:golang/" + m.Path + "@" + m.Version
		doc.Components = append(doc.Components, component("library", at, m.Path, m.Version, at))
	}

	text, err := json.MarshalIndent(doc, "", "  ")
	if err != nil {
		return err
	}

	return os.WriteFile(filepath.Join(r.out, name+"_"+r.version+".cdx.json"), append(text, '\n'), 0o644)
}

func component(kind, ref, name, version, purl string) cyclonedx.Component {
	return cyclonedx.Component{Identity: cyclonedx.Identity{Ref: ref, Type: kind, Name: name, Version: version}, PackageURL: purl}
}
