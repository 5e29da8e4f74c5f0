package config

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/knadh/koanf/parsers/yaml"
	"github.com/knadh/koanf/providers/env/v2"
	"github.com/knadh/koanf/providers/posflag"
	"github.com/knadh/koanf/v2"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/input/yamldepth"
	"github.com/spf13/pflag"
)

const envPrefix = "MCPHUB_"

// Parse reads the settings from arguments such as "--role=web", the environment, and the settings file.
func Parse(args ...string) (*Config, error) {
	flags := pflag.NewFlagSet("mcphub", pflag.ContinueOnError)
	AddFlags(flags)

	if err := flags.Parse(args); err != nil {
		return nil, core.Errorf(core.Invalid, "settings from flags: %v", err)
	}

	return Load(flags)
}

// Load reads the settings from parsed flags of AddFlags, the environment, and the settings file.
func Load(flags *pflag.FlagSet) (*Config, error) {
	k := koanf.New("\x00") // Names are flat, so the delimiter is one that no name contains.

	if err := checkVariables(os.Environ(), flags); err != nil {
		return nil, err
	}

	if err := trimCredentials(); err != nil {
		return nil, err
	}

	path, err := loadFile(k, flags)
	if err != nil {
		return nil, err
	}

	c := &Config{from: origins(flags, path, k.Keys())}
	known := map[string]bool{}

	flags.VisitAll(func(f *pflag.Flag) { known[f.Name] = true })

	err = k.Load(env.Provider("\x00", env.Opt{Prefix: envPrefix, TransformFunc: func(key, value string) (string, any) {
		name := strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(key, envPrefix), "_", "-"))
		if !known[name] || name == "config" {
			return "", nil
		}

		if flags.Lookup(name).Value.Type() == "stringSlice" {
			return name, strings.Split(value, ",")
		}

		return name, value
	}}), nil)
	if err != nil {
		return nil, core.Errorf(core.Invalid, "settings from the environment: %v", err)
	}

	if err := k.Load(posflag.Provider(flags, "\x00", k), nil); err != nil {
		return nil, core.Errorf(core.Invalid, "settings from flags: %v", err)
	}

	if err := respell(k, flags); err != nil {
		return nil, err
	}

	if err := k.Unmarshal("", c); err != nil {
		return nil, wrongValue(k, flags, c.from, path, err)
	}

	return c, c.complete()
}

// origins says where each setting comes from: the flag, the variable, the file, or the default.
func origins(flags *pflag.FlagSet, path string, inFile []string) map[string]string {
	from := map[string]string{}

	flags.VisitAll(func(f *pflag.Flag) {
		variable := variableOf(f.Name)

		_, set := os.LookupEnv(variable)
		switch {
		case f.Changed:
			from[f.Name] = "--" + f.Name
		case set:
			from[f.Name] = variable
		case slices.Contains(inFile, f.Name):
			from[f.Name] = path
		default:
			from[f.Name] = "default"
		}
	})

	return from
}

// maxSettings is the maximum size of the settings file, in bytes.
const maxSettings = 1 << 20

// settingsText is the text of the settings file for koanf.
type settingsText []byte

func (t settingsText) ReadBytes() ([]byte, error)  { return t, nil }
func (settingsText) Read() (map[string]any, error) { return nil, errors.New("not supported") }

// loadFile reads the file of settings, if there is one, and returns where it is.
func loadFile(k *koanf.Koanf, flags *pflag.FlagSet) (string, error) {
	path, _ := flags.GetString("config")
	if path == "" {
		path = strings.TrimSpace(os.Getenv(envPrefix + "CONFIG"))
	}

	wanted := path != ""
	if !wanted {
		data, _ := flags.GetString("data")
		if v := strings.TrimSpace(os.Getenv(envPrefix + "DATA")); v != "" && !flags.Changed("data") {
			data = v
		}

		path = filepath.Join(data, "mcphub.yaml")
	}

	text, err := input.File(path, maxSettings)
	if errors.Is(err, fs.ErrNotExist) && !wanted {
		return path, nil
	}

	if err != nil {
		return "", core.Errorf(core.Invalid, "the settings file %s %v", path, err).WithHint(input.SaveAsUTF8)
	}

	if err := yamldepth.Check(string(text)); err != nil {
		return "", core.Errorf(core.TooLarge, "the settings file %s %v", path, err)
	}

	if err := k.Load(settingsText(text), yaml.Parser()); err != nil {
		return "", core.Errorf(core.Invalid, "settings in %s: %v", path, err).WithHint("use one NAME: VALUE per line, with the names of the flags")
	}

	for _, key := range k.Keys() {
		if flags.Lookup(key) == nil {
			return "", unknownSetting(flags, path, key)
		}
	}

	return path, nil
}
