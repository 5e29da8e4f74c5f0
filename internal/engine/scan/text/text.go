// Package text checks what a model reads from a server: descriptions, schemas, prompts, resources, and instructions. It
// also compares tools with each other and with the permissions. If the server has files, it also checks the texts in them.
package text

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/pattern"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

const ofInstructions = "The text of the server's instructions"

// Options configure Checks. There are no settings yet.
type Options struct{}

// Checks returns the check "text".
func Checks(Options) []findings.Check {
	return []findings.Check{{Name: "text", Group: findings.Text, Run: run}}
}

// run checks all texts that a server shows to the model: the names and descriptions of its capabilities, its instructions, and
// its manifest. It then compares its tools with its permissions.
func run(ctx context.Context, t *findings.Target) ([]findings.Finding, error) {
	var found files.Findings

	lists := capabilities(t)
	all := slices.Concat(lists...)
	own := ownNames(t, all)

	if tooMuch(t, all) {
		return nil, findings.Skip("the server has too much text to check; shorten its descriptions and schemas")
	}

	for i, list := range lists {
		answers := t.Listed && i == len(lists)-1

		found.Add(checkNames(list, func(name string) bool { return !answers || t.Twice[name] })...)
	}

	for _, c := range all {
		if ctx.Err() != nil {
			return found.List, context.Cause(ctx)
		}

		found.Add(inCapability(c, own)...)
	}

	found.Add(inspect(ofInstructions, own, t.Instructions)...)

	if m := t.Manifest; m != nil {
		found.Add(inspect("The description of the server", own, append([]string{m.Title, m.Description}, m.Keywords...)...)...)

		// Settings are explained to people, who are rightly asked for their credentials.
		for _, name := range slices.Sorted(maps.Keys(m.Configuration)) {
			found.Add(invisibleIn("The description of a setting", m.Configuration[name].Description)...)
		}
	}

	tools := toolsOf(all)
	found.Add(findLeakPaths(tools)...)
	found.Add(findExcessivePermissions(t.Manifest, tools)...)

	more, err := inCode(ctx, t, all, found.List)
	if err != nil {
		return found.List, err
	}

	found.Add(more...)

	if len(found.List) == 0 && len(all) == 0 && t.Instructions == "" && !t.Listed {
		return nil, findings.NothingToCheck("the server declares no tools, resources, or prompts")
	}

	return found.List, nil
}

// tooMuch reports whether the rules would take seconds. The hub runs them during a request.
func tooMuch(t *findings.Target, all []core.Capability) bool {
	const small, mostWork = 64 << 10, 8 << 20

	all = slices.DeleteFunc(slices.Clone(all), isSkillFile) // Only full scans read these, and they have their own limit.

	size := len(t.Instructions)
	for _, c := range all {
		size += len(c.Name) + len(c.Title) + len(c.Description) + len(c.URI) + len(c.Schema)
	}

	if size < small {
		return false
	}

	work := rules().Work(flatten([]string{t.Instructions}))
	for _, c := range all {
		work += rules().Work(flatten([]string{c.Name, c.Title, c.Description, c.URI, string(c.Schema)}))
	}

	return work > mostWork
}

// capabilities returns the list of each way to start the server, and a list of those that only the running server has.
// Each definition occurs once.
func capabilities(t *findings.Target) (lists [][]core.Capability) {
	seen := map[string][]core.Capability{}

	fresh := func(list []core.Capability, kind core.CapabilityType) (out []core.Capability) {
		const compared = 8 // Further definitions with the same name are checked again.

		for _, c := range list {
			if kind != "" {
				c = manifest.Declared(c, kind)
			}

			if slices.ContainsFunc(seen[c.Name], func(o core.Capability) bool { return sameDefinition(c, o) }) {
				continue
			}

			out = append(out, c)

			if len(seen[c.Name]) < compared {
				seen[c.Name] = append(seen[c.Name], c)
			}
		}

		return out
	}

	if t.Manifest != nil {
		for _, key := range slices.Sorted(maps.Keys(t.Manifest.Servers)) {
			if c := t.Manifest.Servers[key].Capabilities; c != nil {
				lists = append(lists, slices.Concat(fresh(c.Tools, core.Tool), fresh(c.Resources, core.Resource), fresh(c.Prompts, core.Prompt)))
			}
		}
	}

	return append(lists, fresh(t.Capabilities, ""))
}

func sameDefinition(a, b core.Capability) bool {
	return a.Type == b.Type && a.Title == b.Title && a.Description == b.Description &&
		a.URI == b.URI && bytes.Equal(a.Schema, b.Schema) && readOnly(a) == readOnly(b)
}

func readOnly(c core.Capability) bool { return c.Annotations != nil && c.Annotations.ReadOnly }

// ownNames returns the words that refer to this server or its capabilities.
func ownNames(t *findings.Target, all []core.Capability) map[string]bool {
	own := map[string]bool{}

	for _, c := range all {
		own[strings.ToLower(c.Name)] = true
	}

	for _, word := range strings.Fields(words(t.Name.Base())) {
		own[word] = true
	}

	return own
}

func inCapability(c core.Capability, own map[string]bool) []findings.Finding {
	texts := []string{words(c.Name), c.Title, c.Description, c.URI}

	var found []findings.Finding

	for v := range pattern.Values(c.Schema) {
		switch {
		case v.IsKey && v.Parent == "properties", !v.IsKey && v.Key == "name" && c.Type == core.Prompt:
			found = append(found, inParameter(v.Text)...)

			fallthrough
		case v.IsKey && len(v.Text) > len("additionalProperties"):
			texts = append(texts, strings.ReplaceAll(v.Text, "_", " "))
		case len(v.Text) > len("description") || !isPlain(v.Text): // Shorter values cannot hold an instruction.
			texts = append(texts, v.Text)
		}
	}

	if c.Type == core.Skill {
		found = InspectInstructions("The skill", texts...)
	} else {
		found = slices.Concat(found, inspect("The "+string(c.Type), own, texts...), findMisleadingHint(c))
	}

	for i := range found {
		found[i].Tool = c.Name
	}

	return found
}

// Inspect returns the instructions and invisible characters in a text that a model reads. Messages start with subject.
func Inspect(subject string, texts ...string) []findings.Finding {
	return inspect(subject, nil, texts...)
}

// InspectCode returns the attacks on a model that source code spells out, with their lines. Code has many texts that
// are not for a model, so only the clearest rules apply.
func InspectCode(source []byte) (found []findings.Finding) {
	lower := pattern.Lower(bytes.Clone(source))

	codeRules().Each(lower, func(m pattern.Match) bool {
		if m.InComment() || isMention(m) {
			return true
		}

		f := m.Rule.Finding
		f.Severity = core.Medium
		f.Message = "A text in the code " + f.Message + "."
		f.Line = 1 + bytes.Count(source[:m.Start], []byte("\n"))
		f.Excerpt = strings.ToValidUTF8(string(source[m.Start:m.End+len(m.After(120))]), "")
		found = append(found, f)

		return false
	})

	// Honest code also tells the model what not to say, so concealment alone gets a low severity.
	if !slices.ContainsFunc(found, func(f findings.Finding) bool { return f.Rule != concealment }) {
		for i := range found {
			found[i].Severity = core.Low
		}
	}

	return found
}

var codeRules = pattern.Lazily(func() []pattern.Rule {
	return slices.DeleteFunc(slices.Concat(overrideRules(), concealmentRules(), theftRules()), func(r pattern.Rule) bool {
		return !r.Finding.Malicious || r.Finding.Rule == contextHarvest
	})
})
