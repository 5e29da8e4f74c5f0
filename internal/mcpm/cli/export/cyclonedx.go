package export

import (
	"encoding/json"
	"io"

	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
)

// The types below are the part of CycloneDX 1.6 that a bill uses. The official library would also bring its XML form,
// and make mcpm 1.7 % larger. The tests check the output against the official schema.
type (
	cdxBOM struct {
		Schema       string          `json:"$schema"`
		Format       string          `json:"bomFormat"`
		SpecVersion  string          `json:"specVersion"`
		SerialNumber string          `json:"serialNumber"`
		Version      int             `json:"version"`
		Metadata     cdxMetadata     `json:"metadata"`
		Components   []cdxComponent  `json:"components"`
		Dependencies []cdxDependency `json:"dependencies"`
	}

	cdxMetadata struct {
		Lifecycles []cdxLifecycle `json:"lifecycles"`
		Tools      cdxTools       `json:"tools"`
		Component  cdxComponent   `json:"component"`
	}

	cdxLifecycle struct {
		Phase string `json:"phase"`
	}

	cdxTools struct {
		Components []cdxComponent `json:"components"`
	}

	cdxComponent struct {
		Ref         string         `json:"bom-ref,omitempty"`
		Type        string         `json:"type"`
		Name        string         `json:"name"`
		Version     string         `json:"version,omitempty"`
		Description string         `json:"description,omitempty"`
		Scope       string         `json:"scope,omitempty"`
		Hashes      []cdxHash      `json:"hashes,omitempty"`
		Licenses    []cdxLicense   `json:"licenses,omitempty"`
		PackageURL  string         `json:"purl,omitempty"`
		References  []cdxReference `json:"externalReferences,omitempty"`
		Properties  []cdxProperty  `json:"properties,omitempty"`
	}

	cdxHash struct {
		Algorithm string `json:"alg"`
		Content   string `json:"content"`
	}

	cdxLicense struct {
		Expression string `json:"expression"`
	}

	cdxReference struct {
		URL  string `json:"url"`
		Type string `json:"type"`
	}

	cdxProperty struct {
		Name  string `json:"name"`
		Value string `json:"value"`
	}

	cdxDependency struct {
		Ref       string   `json:"ref"`
		DependsOn []string `json:"dependsOn,omitempty"`
	}
)

// writeCycloneDX writes a bill as CycloneDX 1.6 in JSON, without a timestamp, so that the same lockfile gives the same
// bytes.
func writeCycloneDX(out io.Writer, b *bill) error {
	subject := componentOf(b.project)
	subject.Type = "application"

	doc := cdxBOM{
		Schema: "http://cyclonedx.org/schema/bom-1.6.schema.json", Format: "CycloneDX", SpecVersion: "1.6", SerialNumber: b.id.URN(), Version: 1,
		Metadata: cdxMetadata{
			Lifecycles: []cdxLifecycle{{Phase: "pre-build"}},
			Tools:      cdxTools{Components: []cdxComponent{{Type: "application", Name: "mcpm", Version: app.Version}}},
			Component:  subject,
		},
		Components:   []cdxComponent{},
		Dependencies: []cdxDependency{{Ref: b.project.ref, DependsOn: b.project.needs}},
	}

	for _, p := range b.parts {
		doc.Components = append(doc.Components, componentOf(p))
		doc.Dependencies = append(doc.Dependencies, cdxDependency{Ref: p.ref, DependsOn: p.needs})
	}

	enc := json.NewEncoder(out)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")

	return enc.Encode(doc)
}

func componentOf(p part) cdxComponent {
	c := cdxComponent{Ref: p.ref, Type: "library", Name: p.name, Version: p.version, Description: p.description, PackageURL: p.purl}
	switch {
	case p.server:
		c.Type = "application"
	case p.image:
		c.Type = "container"
	}

	if p.optional {
		c.Scope = "optional"
	}

	for _, d := range p.digests {
		c.Hashes = append(c.Hashes, cdxHash{Algorithm: d.algorithm, Content: d.hex})
	}

	if p.license != "" {
		c.Licenses = []cdxLicense{{Expression: p.license}}
	}

	if p.website != "" {
		c.References = []cdxReference{{Type: "website", URL: p.website}}
	}

	for _, name := range p.sorted() {
		c.Properties = append(c.Properties, cdxProperty{Name: name, Value: p.facts[name]})
	}

	return c
}
