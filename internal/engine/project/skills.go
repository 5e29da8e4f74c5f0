package project

import (
	"os"
	"path"
	"slices"

	"github.com/mcphub/mcphub/internal/engine/skillserver"
)

// HasSkills reports whether a directory has a folder of skills.
func HasSkills(dir string) bool {
	files, _ := skillserver.Files(os.DirFS(dir)) // A missing folder has no files.
	return slices.ContainsFunc(files, func(name string) bool { return path.Base(name) == "SKILL.md" })
}
