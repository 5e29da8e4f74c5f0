package app

import (
	"strings"

	"github.com/mcphub/mcphub/internal/format/manifest"
)

// inWords is the detail of an ask for people: placeholders such as ${directory} are named as the settings that they are.
func inWords(kind, detail string) string {
	switch kind {
	case "files":
		for access, words := range map[string]string{" (read)": " (read only)", " (write)": " (read and write)"} {
			if path, ok := strings.CutSuffix(detail, access); ok {
				return manifest.PathInWords(path) + words
			}
		}
	case "network":
		hosts := strings.Split(detail, ", ")
		for i, host := range hosts {
			hosts[i] = manifest.HostInWords(host)
		}

		return strings.Join(hosts, ", ")
	}

	return detail
}

// Plain is Text for people: placeholders in permissions are named as the settings that they are.
func (d Difference) Plain() string {
	kind, detail, ok := strings.Cut(d.Text, ": ")
	if d.Label != "permissions" || !ok {
		return d.Text
	}

	detail, isNew := strings.CutSuffix(detail, NewMark)

	text := kind + ": " + inWords(kind, detail)
	if isNew {
		text += NewMark
	}

	return text
}
