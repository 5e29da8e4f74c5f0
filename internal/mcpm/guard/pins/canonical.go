// Package pins stores the tools, prompts, instructions, and skills of a server as they were first seen or last accepted, and
// compares them with what the server says now.
package pins

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"
)

// Item is a definition, such as that of a tool, as a server listed it.
type Item struct {
	Name       string
	Definition json.RawMessage // Definition has sorted keys, and lacks icons and _meta, which no model reads.
	Digest     string          // Digest is "sha256:<hex>" of Definition.
}

const (
	maxDepth      = 100
	maxDefinition = 256 << 10 // maxDefinition is in bytes.
	maxToolName   = 256       // maxToolName is in bytes.
	maxURI        = 4096
)

// Read returns the canonical form of a tool's definition, so that only a change of meaning changes it. It returns an error for
// an ambiguous one: duplicate keys, or invalid UTF-8.
func Read(raw []byte) (Item, error) { return Tools.Read(raw) }

func read(raw []byte, nameField string) (Item, error) {
	if len(raw) > maxDefinition {
		return Item{}, fmt.Errorf("its definition has %d bytes; at most %d are allowed", len(raw), maxDefinition)
	}

	v, err := decode(raw)
	if err != nil {
		return Item{}, err
	}

	fields, ok := v.(map[string]any)
	if !ok {
		return Item{}, errors.New("its definition is not an object")
	}

	name, ok := fields[nameField].(string)
	if !ok || name == "" {
		return Item{}, errors.New("it has no name")
	}

	if len(name) > maxURI {
		return Item{}, fmt.Errorf("its name has %d bytes; at most %d are allowed", len(name), maxURI)
	}

	delete(fields, "_meta")
	delete(fields, "icons")

	text, err := encode(fields)
	if err != nil {
		return Item{}, err
	}

	return Item{Name: name, Definition: text, Digest: digest(text)}, nil
}

func digest(text []byte) string {
	sum := sha256.Sum256(text)
	return "sha256:" + hex.EncodeToString(sum[:])
}

func encode(v any) ([]byte, error) {
	var b bytes.Buffer

	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)

	if err := e.Encode(v); err != nil { // Maps are written with sorted keys.
		return nil, err
	}

	return bytes.TrimSpace(b.Bytes()), nil
}

// decode reads one JSON value and rejects ambiguous ones.
func decode(raw []byte) (any, error) {
	if !utf8.Valid(raw) {
		return nil, errors.New("its definition is not valid UTF-8")
	}

	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()

	v, err := decodeValue(d, 0)
	if err != nil {
		return nil, err
	}

	if d.More() {
		return nil, errors.New("unexpected data after its definition")
	}

	return v, nil
}

func decodeValue(d *json.Decoder, depth int) (any, error) {
	if depth > maxDepth {
		return nil, fmt.Errorf("its definition is more than %d levels deep", maxDepth)
	}

	t, err := d.Token()
	if err != nil {
		return nil, err
	}

	switch t {
	case json.Delim('['):
		list := []any{}

		for d.More() {
			v, err := decodeValue(d, depth+1)
			if err != nil {
				return nil, err
			}

			list = append(list, v)
		}

		_, err = d.Token()

		return list, err
	case json.Delim('{'):
		fields := map[string]any{}

		for d.More() {
			k, err := d.Token()
			if err != nil {
				return nil, err
			}

			key := k.(string)
			if _, twice := fields[key]; twice {
				return nil, fmt.Errorf("its definition has a duplicate key %q", key)
			}

			if fields[key], err = decodeValue(d, depth+1); err != nil {
				return nil, err
			}
		}

		_, err = d.Token()

		return fields, err
	}

	return t, nil
}
