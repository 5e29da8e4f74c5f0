package manifest

import "strings"

// PackagesFile is the file of a bundle that locks the npm or PyPI packages that its other files need.
const PackagesFile = "mcp-packages.json"

// HasCommand reports whether any entry has a command. Packages and remote servers use no bundle, which then only has
// the readme and the pictures for the server's page.
func (m *Manifest) HasCommand() bool {
	for _, s := range m.Servers {
		if s.Command != "" {
			return true
		}
	}

	return false
}

// NeedsBundle reports whether any entry uses files of the bundle: a command with a relative path, or ${bundle}.
func (m *Manifest) NeedsBundle() bool {
	for _, s := range m.Servers {
		if s.NeedsBundle() {
			return true
		}
	}

	return false
}

// NeedsBundle reports whether this entry uses files of the bundle.
func (s ServerSpec) NeedsBundle() bool {
	if s.Command == "" {
		return false
	}

	c := s.Command
	if strings.Contains(c, "/") && !strings.HasPrefix(c, "/") && !strings.HasPrefix(c, "${") && !strings.HasPrefix(c, "~") {
		return true
	}

	for _, word := range append([]string{c}, s.Args...) {
		if strings.Contains(word, "${bundle}") {
			return true
		}
	}

	for _, value := range s.Env {
		if strings.Contains(value, "${bundle}") {
			return true
		}
	}

	return false
}
