package declared

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/paths"
)

// DetailInWords returns the Detail of an Ask for display. It replaces placeholders such as ${directory} by the names of their
// settings.
func DetailInWords(kind, detail string) string {
	switch kind {
	case "files":
		for access, words := range map[string]string{" (read)": " (read only)", " (write)": " (read and write)"} {
			if path, ok := strings.CutSuffix(detail, access); ok {
				return manifest.PathInWords(path) + words
			}
		}
	case "network":
		return strings.Join(manifest.HostsInWords(strings.Split(detail, ", ")), ", ")
	}

	return detail
}

// Plain returns Text for display. It replaces placeholders in permissions by the names of their settings.
func (d Difference) Plain() string {
	kind, detail, ok := strings.Cut(d.Text, ": ")
	if d.Label != "permissions" || !ok {
		return d.Text
	}

	detail, isNew := strings.CutSuffix(detail, NewMark)

	text := kind + ": " + DetailInWords(kind, detail)
	if isNew {
		text += NewMark
	}

	return text
}

// RemoteInWords says where a remote server runs, and whether requests leave this machine.
func RemoteInWords(hosts []string) string {
	if !slices.ContainsFunc(hosts, func(host string) bool { return !core.Loopback(host) }) {
		return core.List(hosts) + " on this machine; the program there gets your requests"
	}

	return core.List(hosts) + "; your requests leave this machine"
}

// HostsInWords lists network rules. It omits the port of HTTPS, and names a setting once, however many ports it opens.
func HostsInWords(rules []string) string {
	var words []string

	for _, rule := range rules {
		host, port, _ := strings.Cut(rule, ":")

		isSetting := strings.HasPrefix(host, "${") && strings.Index(host, "}") == len(host)-1
		if isSetting || (port == "443" && host != "*") {
			rule = host
		}

		words = append(words, rule)
	}

	if len(words) == 0 {
		return "none"
	}

	return strings.Join(manifest.HostsInWords(words), ", ")
}

// FilesInWords lists paths by their kind of access.
func FilesInWords(files []manifest.PathPermission, home string) string {
	byAccess := map[string][]string{}
	for _, f := range files {
		byAccess[f.Access] = append(byAccess[f.Access], pathInWords(f.Path, home))
	}

	var parts []string

	if list := byAccess["write"]; len(list) > 0 {
		parts = append(parts, "read and write "+strings.Join(list, ", "))
	}

	if list := byAccess["read"]; len(list) > 0 {
		parts = append(parts, "read "+strings.Join(list, ", "))
	}

	if len(parts) == 0 {
		return "none of yours"
	}

	return strings.Join(parts, "; ")
}

func pathInWords(path, home string) string {
	switch {
	case path == "${workspace}":
		return "the project in which it is started"
	case strings.Contains(path, "${") || !filepath.IsAbs(path):
		return manifest.PathInWords(path)
	case paths.Same(path, home):
		return "your whole home directory"
	}

	return paths.Short(home, path)
}

// ValuesInWords returns the values that the user must give, and the optional secrets. set names the non-secret settings that
// already have a value, which are omitted.
func ValuesInWords(m *manifest.Manifest, set []string) (needed, optional []string) {
	for _, ask := range Asks(m) {
		switch {
		case ask.Secret && ask.Required:
			needed = append(needed, ask.Name+" (secret)")
		case ask.Secret:
			optional = append(optional, ask.Name+" (secret)")
		case ask.Required && !slices.Contains(set, ask.Name):
			needed = append(needed, ask.Name)
		}
	}

	return needed, optional
}
