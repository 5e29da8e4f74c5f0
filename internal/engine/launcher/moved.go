package launcher

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/lib/shell"
)

// Left is a directory in which a server saved files for a project that is no longer there. Unless a project has the very same
// directory, it does not get these files automatically, because it could be a stranger's repository with the same server.
type Left struct {
	Project  string // Project says where the project was.
	From, To string // From and To are where the files are, and where the server looks for them now.
}

// LeftBehind returns the files that a server may have saved before its project was moved or renamed.
func LeftBehind(h store.Home, p store.Project, name, of core.Name) []Left {
	return leftIn(h.Gone(), h, p, name, of)
}

// FollowFiles moves the files that a server saved under former paths of its project, unless it has saved others since.
func FollowFiles(h store.Home, p store.Project, name, of core.Name) error {
	for _, l := range leftIn(h.FormerDirs(p.Owner().Dir), h, p, name, of) {
		if HasFiles(l.To) {
			continue
		}

		if err := os.RemoveAll(l.To); err != nil { //nolint:forbidigo // It has no saved files.
			return err
		}

		if err := atomicfile.Move(l.From, l.To); err != nil {
			return err
		}
	}

	return nil
}

func leftIn(dirs []string, h store.Home, p store.Project, name, of core.Name) (out []Left) {
	member, err := filepath.Rel(p.Owner().Dir, p.Dir)
	if err != nil {
		return nil
	}

	if p.Global {
		return nil
	}

	for _, dir := range dirs {
		was := store.Project{Dir: filepath.Join(dir, member)}

		for i, from := range ownDirs(h, was, was.Dir, name, of) {
			if was.Dir != p.Dir && HasFiles(from) {
				out = append(out, Left{was.Dir, from, ownDirs(h, p, p.Dir, name, of)[i]})
			}
		}
	}

	return out
}

// String says where the files are.
func (l Left) String() string {
	return fmt.Sprintf("the files that it saved for the project %s, which is no longer there, are in %s", l.Project, l.From)
}

// Command returns the command that gives the server its files. It overwrites none without asking.
func (l Left) Command() string {
	if runtime.GOOS == "windows" {
		return fmt.Sprintf(`xcopy /E /H /I /-Y "%s" "%s"`, l.From, l.To)
	}

	return "cp -Rip " + shell.Quote(l.From+"/.") + " " + shell.Quote(l.To)
}

// ReportLeftFiles names the files of LeftBehind, until the server has saved others.
func ReportLeftFiles(r progress.Reporter, h store.Home, p store.Project, name, of core.Name) {
	for _, l := range LeftBehind(h, p, name, of) {
		if !HasFiles(l.To) {
			r.Warnf("%s: %s. If this is the same project, get them back: %s", name, l, l.Command())
		}
	}
}
