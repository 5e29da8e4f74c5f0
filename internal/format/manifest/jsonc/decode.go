package jsonc

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// Codes of the issues that Decode reports.
const (
	CodeType         = "type"
	CodeUnknownField = "unknown-field"
)

// Decoder decodes nodes into Go values and collects all errors. Field names must match the json tag exactly. null means
// absent, and keys that start with "x-" are ignored.
type Decoder struct {
	// Hooks decode specific types, for example to accept a string instead of an object.
	Hooks map[reflect.Type]func(d *Decoder, n *Node, v reflect.Value, path string)
	// Unknown is called for unknown keys. It returns true if it handled the key.
	Unknown func(d *Decoder, path string, m Member) bool
	// Aliases maps common alternative names to fields, for hints.
	Aliases map[string]string

	Issues []core.Issue

	hints int // hints is the number of hints so far.
}

// MaxHints is the maximum number of unknown names with a suggestion per document, since finding one is slow.
const MaxHints = 50

// Add appends an issue.
func (d *Decoder) Add(sev core.Severity, code, path string, line int, format string, args ...any) {
	d.Issues = append(d.Issues, core.Issue{
		Path: path, Message: fmt.Sprintf(format, args...), Severity: sev, Code: code, Line: line,
	})
}

// Expected adds an issue about a wrong type at path.
func (d *Decoder) Expected(want string, n *Node, path string) {
	d.Add(core.SeverityError, CodeType, path, n.Line, "expected %s, got %s", want, n.describe())
}

// Decode decodes n into v, which must be settable.
func (d *Decoder) Decode(n *Node, v reflect.Value, path string) {
	if hook := d.Hooks[v.Type()]; hook != nil && n.Kind != Null {
		hook(d, n, v, path)
		return
	}

	d.Plain(n, v, path)
}

var (
	rawType         = reflect.TypeFor[json.RawMessage]()
	unmarshalerType = reflect.TypeFor[json.Unmarshaler]()
)

// Plain is like Decode but ignores the hook for v's own type.
func (d *Decoder) Plain(n *Node, v reflect.Value, path string) {
	if n.Kind == Null {
		return
	}

	if v.Type() == rawType {
		v.SetBytes(n.JSON())
		return
	}

	switch v.Kind() {
	case reflect.Pointer:
		p := reflect.New(v.Type().Elem())
		before := len(d.Issues)
		d.Decode(n, p.Elem(), path)

		if !core.HasErrors(d.Issues[before:]) {
			v.Set(p)
		}
	case reflect.Struct:
		d.object(n, v, path)
	case reflect.Map:
		d.dictionary(n, v, path)
	case reflect.Slice:
		d.list(n, v, path)
	case reflect.Interface:
		v.Set(reflect.ValueOf(n.Any()))
	default:
		d.scalar(n, v, path)
	}
}

func (d *Decoder) scalar(n *Node, v reflect.Value, path string) {
	switch v.Kind() {
	case reflect.String:
		if n.Kind != String {
			d.Expected("a string", n, path)
			return
		}

		v.SetString(n.Text)
	case reflect.Bool:
		if n.Kind != Bool {
			d.Expected("true or false", n, path)
			return
		}

		v.SetBool(n.Bool)
	case reflect.Float64:
		f, err := strconv.ParseFloat(n.Text, 64)
		if n.Kind != Number || err != nil {
			d.Expected("a number", n, path)
			return
		}

		v.SetFloat(f)
	case reflect.Int, reflect.Int64:
		i, err := strconv.ParseInt(n.Text, 10, 64)
		if n.Kind != Number || err != nil {
			d.Expected("a whole number", n, path)
			return
		}

		v.SetInt(i)
	default:
		panic("jsonc: cannot decode into " + v.Type().String())
	}
}

func (d *Decoder) list(n *Node, v reflect.Value, path string) {
	if n.Kind != Array {
		d.Expected("a list", n, path)
		return
	}

	s := reflect.MakeSlice(v.Type(), len(n.Items), len(n.Items))
	for i, item := range n.Items {
		if item.Kind == Null {
			d.Expected("a value", item, Index(path, i))
			continue
		}

		d.Decode(item, s.Index(i), Index(path, i))
	}

	v.Set(s)
}

func (d *Decoder) dictionary(n *Node, v reflect.Value, path string) {
	if n.Kind != Object {
		d.Expected("an object", n, path)
		return
	}

	out := reflect.MakeMapWithSize(v.Type(), len(n.Members))
	for _, m := range n.Members {
		if m.Value.Kind == Null && v.Type().Elem().Kind() != reflect.Interface {
			continue
		}

		elem := reflect.New(v.Type().Elem()).Elem()
		if m.Value.Kind != Null {
			d.Decode(m.Value, elem, Join(path, m.Name))
		}

		out.SetMapIndex(reflect.ValueOf(m.Name), elem)
	}

	v.Set(out)
}

func (d *Decoder) object(n *Node, v reflect.Value, path string) {
	if n.Kind != Object {
		d.Expected("an object", n, path)
		return
	}

	before := len(d.Issues)

	fields := fieldsOf(v.Type())
	for _, m := range n.Members {
		if at, ok := fields[m.Name]; ok {
			d.Decode(m.Value, v.FieldByIndex(at), Join(path, m.Name))
			continue
		}

		if strings.HasPrefix(m.Name, "x-") || (d.Unknown != nil && d.Unknown(d, path, m)) {
			continue
		}

		d.unknown(path, m, fields)
	}
	// A type with its own UnmarshalJSON keeps details that fields cannot represent, such as "present but empty".
	if v.Addr().Type().Implements(unmarshalerType) && !core.HasErrors(d.Issues[before:]) {
		if err := v.Addr().Interface().(json.Unmarshaler).UnmarshalJSON(n.JSON()); err != nil {
			d.Add(core.SeverityError, CodeType, path, n.Line, "%v", err)
		}
	}
}

// fewFields is the maximum number of fields that an error lists if no similar name exists.
const fewFields = 4

func (d *Decoder) unknown(path string, m Member, fields map[string][]int) {
	msg := "unknown field " + human.Quote(m.Name) + " is ignored"
	d.hints++

	if d.hints > MaxHints {
		d.Add(core.SeverityWarning, CodeUnknownField, Join(path, m.Name), m.Line, "%s", msg)
		return
	}

	if want := d.Aliases[m.Name]; want != "" && fields[want] != nil {
		msg += fmt.Sprintf("; did you mean %q?", want)
	} else if near := Nearest(m.Name, slices.Collect(maps.Keys(fields))); near != "" {
		msg += fmt.Sprintf("; did you mean %q?", near)
	} else if names := slices.Collect(maps.Keys(fields)); len(names) <= fewFields {
		slices.Sort(names)
		msg += "; valid fields: " + strings.Join(names, ", ")
	}

	d.Add(core.SeverityWarning, CodeUnknownField, Join(path, m.Name), m.Line, "%s", msg)
}

// knownFields caches the results of fieldsOf by type.
var knownFields sync.Map

// fieldsOf returns the indexes of the settable fields of a struct by JSON name, including embedded structs.
func fieldsOf(t reflect.Type) map[string][]int {
	if known, ok := knownFields.Load(t); ok {
		return known.(map[string][]int)
	}

	out := map[string][]int{}

	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.IsExported() && !f.Anonymous && name != "" && name != "-" {
			out[name] = f.Index
		}
	}

	knownFields.Store(t, out)

	return out
}
