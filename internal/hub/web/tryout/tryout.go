// Package tryout is the page on which a tool is tried: a form made of the schema of its inputs, and what it answered.
package tryout

import (
	"bytes"
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/manifest/capability"
	"github.com/mcphub/mcphub/internal/hub/runtime/playground"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
)

// View has the data of the page.
type View struct {
	*ui.Frame
	Server   *core.Server
	Version  string
	Back     string
	Action   string
	Tool     core.Capability
	Remote   string // Remote is the host that receives the arguments, or "" for a server in a sandbox of the hub.
	MaySend  bool   // MaySend is false if the visitor has to sign in first.
	Inputs   []Input
	JSON     string // JSON has arguments that the visitor wrote by hand.
	Problem  string
	Answer   *playground.Answer
	Declined string // Declined says why the tool cannot be tried.
}

// Prepare finds out how the tool is tried, and makes the form.
func (v *View) Prepare(m *manifest.Manifest, version *core.Version) {
	way, err := playground.WayOf(m, version)
	if err != nil {
		v.Declined = err.Error()
	}

	v.Remote = way.Host()
	v.Fill(nil)
}

// Fill fills in the values of a form. For a new form, they are nil.
func (v *View) Fill(entered url.Values) {
	v.Inputs = Inputs(v.Tool.Schema, entered)
	v.JSON = strings.TrimSpace(entered.Get(jsonName))
}

// Input is one field of the form.
type Input struct {
	capability.Field
	ID    string
	Kind  kind
	Value string

	Problem string // Problem says what is wrong with Value.
	First   bool   // First marks the first field with a problem, which gets the focus.
}

type kind string

const (
	textKind   kind = "text"
	numberKind kind = "number"
	choiceKind kind = "choice"
	jsonKind   kind = "json"
)

const (
	prefix   = "arg."
	jsonName = "json"
)

// Inputs returns the fields of the form, with what was entered. Inputs within inputs are written as JSON.
func Inputs(schema json.RawMessage, entered url.Values) []Input {
	var out []Input

	parent := ""
	for _, f := range capability.Fields(schema) {
		if parent != "" && (strings.HasPrefix(f.Name, parent+".") || strings.HasPrefix(f.Name, parent+"[].")) {
			continue
		}

		parent = f.Name

		in := Input{Field: f, ID: "in-" + strconv.Itoa(len(out)), Kind: kindOf(f), Value: f.Default}
		if entered != nil {
			in.Value = entered.Get(prefix + f.Name)
		}

		out = append(out, in)
	}

	return out
}

func kindOf(f capability.Field) kind {
	if len(f.Choices) > 0 {
		return choiceKind
	}

	first, _, _ := strings.Cut(strings.TrimPrefix(f.Type, "null or "), " or ")
	switch first {
	case "boolean":
		return choiceKind
	case "string":
		return textKind
	case "integer", "number":
		return numberKind
	}

	return jsonKind
}

// Options returns the choices for an input.
func (in Input) Options() []string {
	if len(in.Choices) > 0 {
		return in.Choices
	}

	return []string{"true", "false"}
}

// Arguments converts the fields of the form to a tool's arguments. An empty field leaves its input out. It notes each missing or
// invalid value at its field, and fails with the first one.
func (v *View) Arguments() (json.RawMessage, error) {
	if v.JSON != "" {
		var object map[string]json.RawMessage
		if err := json.Unmarshal([]byte(v.JSON), &object); err != nil || object == nil {
			return nil, core.Errorf(core.Invalid, "the arguments must be a JSON object").WithHint(`example: {"city": "Ghent"}`)
		}

		return json.RawMessage(v.JSON), nil
	}

	out := map[string]json.RawMessage{}

	var first error

	for i := range v.Inputs {
		in := &v.Inputs[i]
		if in.Value == "" && !in.Required {
			continue
		}

		value, err := in.value()
		if err != nil {
			in.Problem = err.Error()
			in.First = first == nil
			first = cmp.Or(first, err)

			continue
		}

		out[in.Name] = value
	}

	if first != nil {
		return nil, first
	}

	return json.Marshal(out)
}

// value converts the text of a form field into JSON of the input's type. Text that is not JSON counts as a string if the type
// allows one.
func (in Input) value() (json.RawMessage, error) {
	nullable := slices.Contains(strings.Split(in.Type, " or "), "null")
	if nullable && (in.Value == "null" || (in.Value == "" && in.Kind != textKind)) {
		return json.RawMessage("null"), nil
	}

	if in.Value == "" && in.Kind != textKind {
		return nil, core.Errorf(core.Invalid, "%q is required", in.Name)
	}

	if !utf8.ValidString(in.Value) {
		return nil, core.Errorf(core.Invalid, "%q must be valid text", in.Name)
	}

	text := strings.ReplaceAll(in.Value, "\r\n", "\n") // Forms send line breaks as CR LF.
	asText := func() (json.RawMessage, error) { return json.Marshal(text) }
	plain := strings.TrimSpace(text)

	switch in.Kind {
	case textKind:
		return asText()
	case numberKind:
		var n json.Number
		if json.Unmarshal([]byte(plain), &n) != nil {
			return nil, core.Errorf(core.Invalid, "%q must be a number, not %q", in.Name, in.Value)
		}

		return json.RawMessage(plain), nil
	case choiceKind:
		if strings.HasPrefix(strings.TrimPrefix(in.Type, "null or "), "string") || !json.Valid([]byte(plain)) {
			return asText()
		}

		return json.RawMessage(plain), nil
	}

	if !json.Valid([]byte(plain)) {
		if in.Type == "any" || slices.Contains(strings.Split(in.Type, " or "), "string") {
			return asText()
		}

		return nil, core.Errorf(core.Invalid, "%q must be valid JSON of type %s", in.Name, in.Type).
			WithHint(`example of an array: ["a", "b"]; of an object: {"a": 1}`)
	}

	var small bytes.Buffer
	if err := json.Compact(&small, []byte(plain)); err != nil {
		return nil, err
	}

	return small.Bytes(), nil
}

// attributes connect the field of an input with its help or its problem.
func (in Input) attributes() templ.Attributes {
	if in.Problem == "" {
		return templ.Attributes{"aria-describedby": in.ID + "-help"}
	}

	return templ.Attributes{"aria-describedby": in.ID + "-error", "aria-invalid": "true", "autofocus": in.First}
}

// wrong reports whether a field has a problem, which is then shown there.
func (v *View) wrong() bool {
	return slices.ContainsFunc(v.Inputs, func(in Input) bool { return in.Problem != "" })
}

// about is the note next to the name of an input.
func (in Input) about() string {
	if in.Required {
		return in.Type + ", required"
	}

	return in.Type
}

// about names a part of an answer that is no text.
func about(p playground.Piece) string {
	out := p.Kind
	if p.Type != "" {
		out += ", " + p.Type
	}

	if p.Size > 0 {
		out += ", " + strconv.Itoa(p.Size) + " bytes, not shown"
	}

	return out
}
