package engine

import (
	"encoding/json"
	"path"
	"runtime"
	"strings"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// ContainerPath returns the path at which a container sees a path of this machine. It is the same, except on Windows, where
// C:\Users becomes /mnt/c/Users, as in WSL.
func ContainerPath(file string) string {
	if runtime.GOOS != "windows" {
		return file
	}

	return fromDrive(file)
}

// ContainerText applies ContainerPath to the paths in an argument or a variable.
func ContainerText(text string) string {
	if runtime.GOOS != "windows" {
		return text
	}

	return fromDrives(text)
}

// Source returns the name by which an engine knows a path of this machine. Docker Desktop translates paths of Windows itself.
// The virtual machines of other engines have the drives in /mnt.
func (i Info) Source(file string) string {
	if strings.Contains(i.OperatingSystem, "Docker Desktop") {
		return file
	}

	return ContainerPath(file)
}

var (
	onDrive = lazyregexp.New(`^[A-Za-z]:[\\/]`)
	// pathValue matches a path or a list of paths, alone, after NAME=, or in a URL such as that of an SQLite database.
	pathValue  = lazyregexp.New(`^([-\w.]+=)?([a-z+]+:///)?([A-Za-z]:[\\/].*)$`)
	quotedPath = lazyregexp.New(`"[A-Za-z]:(\\\\|/)([^"\\]|\\.)*"`)
)

func fromDrive(file string) string {
	if !onDrive.MatchString(file) {
		return file
	}

	return path.Join("/mnt", strings.ToLower(file[:1]), strings.ReplaceAll(file[2:], `\`, "/"))
}

func fromDrives(text string) string {
	if m := pathValue.FindStringSubmatch(text); m != nil {
		list := strings.Split(m[3], ";")
		for i, file := range list {
			list[i] = fromDrive(file)
		}

		return m[1] + strings.Replace(m[2], "file:///", "file://", 1) + strings.Join(list, ":")
	}

	// These are strings in JSON, or in the code with which mcpm starts Python.
	return quotedPath.ReplaceAllStringFunc(text, func(quoted string) string {
		var file string
		if json.Unmarshal([]byte(quoted), &file) != nil {
			return quoted
		}

		changed, _ := json.Marshal(fromDrive(file)) // Strings always marshal.

		return string(changed)
	})
}
