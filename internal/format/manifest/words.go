package manifest

import (
	"fmt"
	"strings"
)

// PathInWords names a path of a permission for people: ${directory} is "the path you set as directory".
func PathInWords(path string) string {
	if rest, ok := strings.CutPrefix(path, "${HOME}/"); ok {
		return "~/" + rest
	}

	if rest, ok := strings.CutPrefix(path, "${workspace}/"); ok && rest != ".." {
		return rest + " in your current folder"
	}

	if file, ok := strings.CutSuffix(path, "/.."); ok {
		if name := soleVariable(file); name != "" {
			return "the directory that contains " + name
		}
	}

	switch name := soleVariable(path); name {
	case "":
		return path
	case "workspace":
		return "your current folder"
	case "HOME":
		return "your home directory"
	default:
		return "the path you set as " + name
	}
}

// HostInWords names a host of a permission for people: ${DSN} is "the host in DSN".
func HostInWords(host string) string {
	if name := soleVariable(host); name != "" {
		return "the host in " + name
	}

	if host == "*:*" {
		return "any host"
	}

	return host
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
