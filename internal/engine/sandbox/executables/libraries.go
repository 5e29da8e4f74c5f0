package executables

import (
	"debug/elf"
	"debug/macho"
	"os"
	"path/filepath"
	"slices"
)

const maxLibraries = 100

// LibrariesIn returns the names of the shared libraries in a directory that a program loads, directly or through one of them.
func LibrariesIn(dir, program string) (names []string) {
	for queue := []string{program}; len(queue) > 0; queue = queue[1:] {
		for _, imported := range importsOf(queue[0]) {
			name := filepath.Base(imported)
			if slices.Contains(names, name) || len(names) == maxLibraries {
				continue
			}

			info, err := os.Stat(filepath.Join(dir, name))
			if err == nil && info.Mode().IsRegular() {
				names = append(names, name)
				queue = append(queue, filepath.Join(dir, name))
			}
		}
	}

	return names
}

// importsOf returns the libraries that a program or library for Linux or macOS names. Other files name none.
func importsOf(path string) (names []string) {
	if f, err := elf.Open(path); err == nil {
		defer f.Close()

		names, _ = f.ImportedLibraries()
	} else if f, err := macho.Open(path); err == nil {
		defer f.Close()

		names, _ = f.ImportedLibraries()
	}

	return names
}
