package config

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/knadh/koanf/v2"
	"github.com/spf13/pflag"
)

// takeOff are the settings with texts, one of which is "off".
var takeOff = []string{"migrate", "osv-url", "playground", "probes", "scan-nightly", "secret-output"}

// switches are the words that YAML 1.1 reads as true or false. Helm and Ansible use that version.
var switches = map[string]bool{"true": true, "on": true, "yes": true, "false": false, "off": false, "no": false}

// respell undoes what files of secrets and YAML do to values on their way to the hub.
func respell(k *koanf.Koanf, flags *pflag.FlagSet) error {
	values := k.All()
	for name, value := range values {
		values[name] = respelled(flags.Lookup(name), value)
	}

	return k.Load(settingsMap(values), nil)
}

// settingsMap has settings for koanf.
type settingsMap map[string]any

func (settingsMap) ReadBytes() ([]byte, error)      { return nil, errors.ErrUnsupported }
func (m settingsMap) Read() (map[string]any, error) { return m, nil }

func respelled(f *pflag.Flag, value any) any {
	switch value := value.(type) {
	case bool:
		return respelledText(f, strconv.FormatBool(value))
	case string:
		return respelledText(f, strings.TrimSpace(value))
	case []string:
		return trimmedList(value)
	case []any:
		for i, item := range value {
			if text, ok := item.(string); ok {
				value[i] = strings.TrimSpace(text)
			}
		}
	}

	return value
}

func respelledText(f *pflag.Flag, text string) any {
	on, isSwitch := switches[strings.ToLower(text)]
	kind := f.Value.Type()

	switch {
	case isSwitch && kind == "bool":
		return on
	case isSwitch && !on && slices.Contains(takeOff, f.Name):
		return "off"
	case strings.HasPrefix(kind, "int") && strings.Contains(text, "e+"): // Templates print a million as 1e+06.
		n, err := strconv.ParseFloat(text, 64)
		if err == nil && n == math.Trunc(n) && math.Abs(n) < 1<<53 {
			return int64(n)
		}
	}

	return text
}

// trimmedList leaves out empty items, such as the one of an empty variable.
func trimmedList(items []string) []string {
	var list []string

	for _, item := range items {
		if trimmed := strings.TrimSpace(item); trimmed != "" {
			list = append(list, trimmed)
		}
	}

	return list
}
