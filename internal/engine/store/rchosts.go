package store

import (
	"io/fs"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/engine/store/hostchoice"
)

// projectHosts reads the "hosts" of a project's .mcpmrc. The global project has none, and the file in the home
// directory belongs to the user.
func projectHosts(p Project, userHome string) (map[string]hostchoice.Place, error) {
	file := filepath.Join(p.Dir, RCFile)
	if p.Global || userHome != "" && file == filepath.Join(userHome, RCFile) {
		return nil, nil
	}

	data, err := ReadFile(file, 1<<20)
	if err != nil || data == nil {
		return nil, err
	}

	s := newSettings()
	if err := s.merge(data, file, true); err != nil {
		return nil, err
	}

	return s.ByProject, nil
}

// EditRC sets a member of an object in a .mcpmrc, or removes it if value is nil. Comments and order are preserved. New
// files get perm.
func EditRC(file, key, member string, value any, perm fs.FileMode) error {
	return EditFile(file, 1<<20, perm, func(text []byte) ([]byte, error) {
		out, err := hostchoice.Edit(text, key, member, value)
		if err != nil {
			return nil, inFile(file, err)
		}

		return out, nil
	})
}
