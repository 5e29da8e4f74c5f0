package config

import (
	"fmt"
	"reflect"

	"github.com/mcphub/mcphub/internal/lib/redact"
)

// Setting is a setting with its value in YAML, and the origin of the value.
type Setting struct{ Name, Value, From string }

// Effective returns all settings as people may see them: the secrets in addresses, and fields with the tag "secret", are masked.
func (c Config) Effective() []Setting {
	b := c.Backends()
	c.Database = b.Database
	c.Blobs = b.Blobs
	c.Search = b.Search
	c.Vectors = b.Vectors

	notes := map[string]string{"embedding": ": built-in model", "base-url": ": from addr"}

	var all []Setting

	for _, f := range fieldsOf(reflect.ValueOf(c)) {
		from := c.from[f.name]
		if from == "default" {
			from += notes[f.name]
		}

		all = append(all, Setting{Name: f.name, Value: f.shown(), From: from})
	}

	return all
}

// field is a setting in a Config.
type field struct {
	name   string
	value  any
	secret bool
}

func fieldsOf(v reflect.Value) (all []field) {
	for i := range v.NumField() {
		tag := v.Type().Field(i).Tag

		switch name := tag.Get("koanf"); name {
		case "":
		case ",squash":
			all = append(all, fieldsOf(v.Field(i))...)
		default:
			all = append(all, field{name, v.Field(i).Interface(), tag.Get("secret") != ""})
		}
	}

	return all
}

// texts returns the text of a setting, or those of a list.
func (f field) texts() []string {
	if text, ok := f.value.(string); ok && text != "" {
		return []string{text}
	}

	list, _ := f.value.([]string)

	return list
}

// shown returns the value in YAML, without its secrets.
func (f field) shown() string {
	if f.secret && len(f.texts()) > 0 {
		return fmt.Sprintf("%q", redact.Mask)
	}

	switch value := f.value.(type) {
	case string:
		return fmt.Sprintf("%q", redact.Address(value))
	case []string:
		var list []string
		for _, text := range value {
			list = append(list, redact.Address(text))
		}

		return fmt.Sprintf("%q", list)
	}

	return fmt.Sprint(f.value)
}
