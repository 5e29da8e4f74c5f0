package pins

import (
	"os"

	"github.com/mcphub/mcphub/internal/engine/store"
)

// Move gives the known tools of the servers in a directory to its new path.
func Move(dir string, m store.Move) error {
	files, err := readMatchingFiles(dir, func(k Key) bool { return m.Path(k.Project) != k.Project })
	if err != nil {
		return err
	}

	for _, f := range files {
		old := Open(dir, f.Key, nil)
		f.Project = m.Path(f.Project)

		if err := store.WriteJSON(Open(dir, f.Key, nil).path, f, 0o600); err != nil {
			return err
		}

		if err := os.Remove(old.path); err != nil {
			return err
		}
	}

	return nil
}
