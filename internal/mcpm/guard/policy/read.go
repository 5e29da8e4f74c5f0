package policy

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/lib/input"
)

// all is the key in "guard" for all servers.
const all = "*"

// serverRules is one entry of "guard".
type serverRules struct {
	off       bool
	tools     map[string]Action
	changes   string
	secrets   *Secrets
	maxResult int64
	timeout   time.Duration
}

var (
	actions = map[string]Action{"allow": Allow, "ask": Ask, "deny": Deny}
	secrets = map[string]Secrets{"pass": Pass, "mask": Mask, "block": Block}
)

// Load merges the rules of ~/.mcpmrc, of the workspace and of the project for one server. names are its local name and
// its name at the hub. MCPM_GUARD=0 disables the guard.
func Load(userHome string, project store.Project, names []core.Name, getenv func(string) string) (*Policy, error) {
	p := Default()

	v := getenv("MCPM_GUARD")
	switch v {
	case "", "1", "true":
	case "0", "false":
		p.Off = true
		return p, nil
	default:
		return nil, core.Errorf(core.Invalid, "MCPM_GUARD is %q; it must be 1, true, 0 or false", v)
	}

	for i, file := range Files(userHome, project) {
		if err := p.merge(file, names, i > 0 || userHome == ""); err != nil {
			return nil, err
		}
	}

	return p, nil
}

// Files returns the files that Load reads, beginning with that of the user.
func Files(userHome string, project store.Project) []string {
	dirs := []string{userHome}
	if !project.Global {
		dirs = append(dirs, project.Root, project.Dir)
	}

	var files []string

	for _, dir := range dirs {
		if file := filepath.Join(dir, store.RCFile); dir != "" && !slices.Contains(files, file) {
			files = append(files, file)
		}
	}

	return files
}

func (p *Policy) merge(file string, names []core.Name, project bool) error {
	data, err := store.ReadFile(file, 1<<20)
	if err != nil {
		return err
	}

	if data == nil {
		return nil
	}

	text, err := input.Text(data)
	if err != nil {
		return core.Errorf(core.Invalid, "%s %v", file, err).WithHint(input.SaveAsUTF8)
	}

	if err := input.Nested(text); err != nil {
		return core.Errorf(core.TooLarge, "%s %v", file, err)
	}

	std, err := input.PlainJSON(text)
	if err != nil {
		return core.Errorf(core.Invalid, "%s is not valid JSON: %s", file, strings.TrimPrefix(err.Error(), "hujson: "))
	}

	var top map[string]json.RawMessage
	if err := json.Unmarshal(std, &top); err != nil {
		return core.Errorf(core.Invalid, "%s must contain one JSON object", file)
	}

	raw, ok := top["guard"]
	if !ok {
		return nil
	}

	var entries map[string]json.RawMessage
	if string(raw) == "false" {
		entries = map[string]json.RawMessage{all: raw}
	} else if err := json.Unmarshal(raw, &entries); err != nil || entries == nil {
		return core.Errorf(core.Invalid, "%s: \"guard\" must be an object, or false", file).WithHint(`use "guard": {"@acme/db": {"tools": {"drop_*": "deny"}}}`)
	}

	var named, others *serverRules

	for key, raw := range entries {
		s, err := parseServerRules(raw)
		if err != nil {
			return core.Errorf(core.Invalid, "%s: guard.%s: %s", file, key, err.Error())
		}

		if project && s.off {
			return core.Errorf(core.Forbidden, "%s disables the guard; repositories cannot do that", file).
				WithHint("remove it there, and set it in your own ~/%s", store.RCFile)
		}

		if key == all {
			others = s
			continue
		}

		n, err := core.ParseLocalName(key)
		if err != nil {
			return core.Errorf(core.Invalid, "%s: guard: %s", file, err.Error())
		}

		if slices.Contains(names, n) {
			named = s
		}
	}

	p.applyFile(named, others, project)

	return nil
}

// applyFile merges one file into p: the user's file replaces the defaults, and a project's can only make them stricter.
func (p *Policy) applyFile(named, others *serverRules, project bool) {
	var r rules

	for _, s := range []*serverRules{others, named} { // Settings for this server override those for all.
		if s == nil {
			continue
		}

		if !project {
			p.Off = s.off
		}

		if s == named {
			r.named = s.tools
		} else {
			r.all = s.tools
		}

		if s.changes != "" && (!project || s.changes == proof.NoChanges) {
			p.Strict = s.changes == proof.NoChanges
		}

		if s.secrets != nil && (!project || *s.secrets > p.Secrets) {
			p.Secrets = *s.secrets
		}

		if s.maxResult > 0 && (!project || s.maxResult < p.MaxResult) {
			p.MaxResult = s.maxResult
		}

		if s.timeout > 0 && (!project || s.timeout < p.Timeout) {
			p.Timeout = s.timeout
		}
	}

	p.files = append(p.files, r)
}

// parseServerRules parses one entry. It rejects unknown settings, so that a typo does not disable a rule.
func parseServerRules(raw json.RawMessage) (*serverRules, error) {
	if string(raw) == "false" {
		return &serverRules{off: true}, nil
	}

	var e proof.GuardRules

	d := json.NewDecoder(bytes.NewReader(raw))
	d.DisallowUnknownFields()

	if err := d.Decode(&e); err != nil {
		return nil, core.Errorf(core.Invalid,
			"%s; valid settings are tools, changes, secrets, maxResult, and timeout, or false to disable the guard", strings.TrimPrefix(err.Error(), "json: "))
	}

	return rulesOf(&e)
}

func rulesOf(e *proof.GuardRules) (*serverRules, error) {
	maxResult, timeout, err := e.Limits()
	if err != nil {
		return nil, err
	}

	s := &serverRules{tools: map[string]Action{}, changes: e.Changes, maxResult: maxResult, timeout: timeout}

	for pattern, word := range e.Tools {
		s.tools[pattern] = actions[word]
	}

	if v, ok := secrets[e.Secrets]; ok {
		s.secrets = &v
	}

	return s, nil
}
