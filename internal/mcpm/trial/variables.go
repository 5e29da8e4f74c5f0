package trial

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/migrate"
	"github.com/mcphub/mcphub/internal/mcpm/snippet"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// Followed returns the text for mcp.json of a variable that takes its value from other variables at each start, or "".
func Followed(in snippet.Input) string {
	if in.Header {
		return ""
	}

	return followed(in.Prefix+in.Refers, in.Secret)
}

// followed returns a text with references in the syntax of mcp.json, or "" if it has no variables, or cannot be shared. A default
// that may be a secret is left out, so the user is asked for a value.
func followed(text string, secret bool) string {
	if len(migrate.VariablesIn(text)) == 0 {
		return ""
	}

	fields := migrate.SecretFields(migrate.ReplaceVariables(text, func(migrate.Variable) string { return "YOUR_VALUE" }))
	if slices.ContainsFunc(fields, func(field string) bool { return !snippet.Placeholder(field) }) {
		return ""
	}

	return migrate.ReplaceVariables(text, func(v migrate.Variable) string {
		v.Default = strings.NewReplacer("${workspaceFolder}", "${workspace}", "${PWD}", "${workspace}").Replace(v.Default)
		unshareable := secret || isSecret(v.Name, v.Default) || strings.ContainsAny(store.Places{}.Fill(v.Default), "{}")

		switch {
		case v.Name == "HOME":
		case v.IsPlace():
			return reference("workspace")
		case v.Default != "" && unshareable:
			return reference(v.Name)
		}

		return v.String()
	})
}

// template converts a text of the options. Each ${NAME} or ${NAME:-default} in it becomes a setting.
func template(text string, secret func(name string) bool) model.InputWithVariables {
	variables := map[string]model.Input{}

	text = manifest.ExpandOptions(text, func(name, fallback string, optional bool) string {
		variables[name] = model.Input{IsRequired: !optional && !manifest.KnownVariable(name), IsSecret: secret(name), Default: fallback}
		return "{" + name + "}"
	})
	if len(variables) == 0 {
		return literalInput(text)
	}

	return model.InputWithVariables{Input: model.Input{Value: text}, Variables: variables}
}

// referenceTo returns how the options refer to a variable of a template.
func referenceTo(name string, in model.Input) string {
	optional := !in.IsRequired && !manifest.KnownVariable(name)
	return migrate.Variable{Name: name, Default: in.Default, HasDefault: optional}.String()
}

// following converts a pasted text from followed, and allows the hosts and the path that it names.
func (r *Request) following(text string, secret bool, access string) model.InputWithVariables {
	value := template(text, func(name string) bool { return !manifest.KnownVariable(name) && (secret || manifest.LooksSecret(name)) })

	for name, in := range value.Variables {
		r.names = append(r.names, name)

		if value.Value != "{"+name+"}" {
			continue
		}

		example := cmp.Or(r.at.lookUp(name), r.at.places().Fill(in.Default))
		if kindOf(example) != "url" && !in.IsSecret {
			in.Placeholder = example // allowSetting only allows the paths of settings with an example.
		}

		r.allowSetting(name, &in, example, access)
		in.Placeholder = ""
		value.Variables[name] = in
	}

	if len(value.Variables) > 0 && !strings.HasPrefix(value.Value, "{") {
		r.allowHostsOf(text)
	}

	return value
}

// allowHostsOf allows the host of a URL with variables, as far as it has a value now.
func (r *Request) allowHostsOf(text string) {
	now := manifest.ExpandOptions(text, func(name, fallback string, _ bool) string {
		if manifest.LooksSecret(name) {
			return "x"
		}

		return cmp.Or(r.at.lookUp(name), fallback)
	})

	for _, rule := range sandboxpolicy.HostsIn(now) {
		r.allowHost(rule)
	}
}

func (at Place) lookUp(variable string) string {
	if at.Getenv == nil {
		return ""
	}

	return at.Getenv(variable)
}
