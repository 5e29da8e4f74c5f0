package main

import (
	"fmt"
	"reflect"

	"github.com/mcphub/mcphub/internal/hub/web"
	"github.com/spf13/cobra"
)

func newConfigCmd() *cobra.Command {
	return &cobra.Command{
		Use: "config", Short: "Print all settings and where they come from, with secrets masked", Args: cobra.NoArgs,
		Long: "Prints all current settings in the format of the settings file. Each line shows where the setting comes from:\n" +
			"a flag, an environment variable, the settings file or the default.",
		Example: "  mcphub config\n  MCPHUB_DATABASE=postgres://hub:secret@db/hub mcphub config",
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := loadConfig(cmd)
			if err != nil {
				return err
			}

			for _, s := range c.effective() {
				if _, err := fmt.Fprintf(cmd.OutOrStdout(), "%-46s # %s\n", s.Name+": "+s.Value, s.From); err != nil {
					return err
				}
			}

			return nil
		},
	}
}

// effective returns all settings as people may see them: passwords in URLs, and fields with the tag "secret", are masked.
func (c config) effective() []web.Setting {
	c.Database, c.Blobs, c.Search, c.Vectors = c.targets()
	return c.settingsIn(reflect.ValueOf(c))
}

func (c *config) settingsIn(v reflect.Value) (all []web.Setting) {
	notes := map[string]string{"embedding": ": built-in model", "base-url": ": from addr"}

	for i := range v.NumField() {
		tag := v.Type().Field(i).Tag

		name, ok := tag.Lookup("koanf")
		if !ok {
			continue
		}

		if name == ",squash" {
			all = append(all, c.settingsIn(v.Field(i))...)
			continue
		}

		value := v.Field(i).Interface()
		if tag.Get("secret") != "" && v.Field(i).Len() > 0 {
			value = "MASKED"
		}

		from := c.from[name]
		if from == "default" {
			from += notes[name]
		}

		all = append(all, web.Setting{Name: name, Value: shown(value), From: from})
	}

	return all
}
