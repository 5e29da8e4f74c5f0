package manifest

import (
	"fmt"
	"slices"
	"strings"
)

// PathInWords names a path of a permission for people: ${directory} is "the path you set as directory".
func PathInWords(path string) string {
	if rest, ok := strings.CutPrefix(path, "${HOME}/"); ok {
		return "~/" + withBlanks(rest)
	}

	if rest, ok := strings.CutPrefix(path, "${workspace}/"); ok && rest != ".." {
		return withBlanks(rest) + " in your current folder"
	}

	if file, ok := strings.CutSuffix(path, "/.."); ok {
		if name := soleVariable(file); name != "" {
			return "the folder of the file you set as " + name
		}
	}

	name := soleVariable(path)
	switch name {
	case "":
		return withBlanks(path)
	case "workspace":
		return "your current folder"
	case "HOME":
		return "your home directory"
	default:
		return "the path you set as " + name
	}
}

// HostInWords names a host of a permission for people: ${DSN} is "the host you set as DSN".
func HostInWords(host string) string {
	if name := soleVariable(host); name != "" {
		return "the host you set as " + name
	}

	if before, port, ok := strings.Cut(host, ":"); ok && soleVariable(before) != "" {
		return "port " + withBlanks(port) + " of the host you set as " + soleVariable(before)
	}

	if slices.Contains(AnyWebsite(), host) {
		return "any website"
	}

	if host == "*:*" {
		return "any host"
	}

	if port, ok := strings.CutPrefix(host, "*:"); ok {
		return "port " + port + " of any host"
	}

	return withBlanks(host)
}

// HostsInWords is HostInWords for a list. It names the rules of AnyWebsite once.
func HostsInWords(hosts []string) (words []string) {
	for _, host := range hosts {
		if word := HostInWords(host); !slices.Contains(words, word) {
			words = append(words, word)
		}
	}

	return words
}

// AnyWebsite returns the network rules for all public websites. A wildcard never reaches a private address.
func AnyWebsite() []string { return []string{"*:443", "*:80"} }

// withBlanks writes variables as blanks that the user fills in: ${SITE}.example.com is <SITE>.example.com.
func withBlanks(text string) string {
	return Expand(text, func(name string) string { return "<" + name + ">" })
}

// InWords lists the limits for people: "512Mi of memory", "2 CPUs".
func (r *ResourceLimits) InWords() []string {
	if r == nil {
		return nil
	}

	var limits []string
	if r.Memory != "" {
		limits = append(limits, r.Memory+" of memory")
	}

	if r.CPUs > 0 {
		limits = append(limits, fmt.Sprintf("%g CPUs", r.CPUs))
	}

	if r.Pids > 0 {
		limits = append(limits, fmt.Sprintf("%d processes", r.Pids))
	}

	return limits
}
