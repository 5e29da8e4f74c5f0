package checks

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/scan/analyzers"
	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/format/findings"
)

// editions holds the edition of each check that is past its first. Raise an edition when a release changes what the check finds:
// hubs then rescan the servers that the check applies to.
var editions = map[string]int{
	"behavior": 4, "flow": 2, "semgrep": 2, "secrets": 3, "text": 3, "install-scripts": 3, "malicious-code": 3, "obfuscation": 3,
}

// Rules says for each check what it would run with: its edition, and after a space the program that it needs, if the machine has
// it.
type Rules map[string]string

// Rules returns the rules of a scan with these options.
func (o Options) Rules() Rules {
	r := Rules{}
	for _, name := range Names() {
		r[name] = strconv.Itoa(max(editions[name], 1))
	}

	for check, name := range map[string]string{"flow": analyzers.TreeSitter, "semgrep": analyzers.Semgrep} {
		if r[check] != "" && o.Analyzers.State(name) != analyzers.Missing {
			r[check] += " " + name
		}
	}

	if _, err := exec.LookPath("yara"); err == nil {
		r["yara"] += " yara" + digestOf(o.YARARules)
	}

	if _, err := exec.LookPath("clamscan"); err == nil || o.Clamd != "" {
		r["clamav"] += " clamav"
	}

	return r
}

// digestOf identifies the files in a directory. It returns "" for none.
func digestOf(dir string) string {
	if dir == "" {
		return ""
	}

	sum := sha256.New()

	_ = filepath.WalkDir(dir+string(filepath.Separator), func(path string, _ os.DirEntry, _ error) error { // The check reports what it cannot read.
		text, _ := os.ReadFile(path)
		fmt.Fprintf(sum, "%q %q", filepath.Base(path), text)

		return nil
	})

	return fmt.Sprintf(" %x", sum.Sum(nil)[:8])
}

// Affect reports whether a scan with these rules could find more than one with earlier rules did. A check that did not apply to
// the server does not count, and neither does a program that is gone.
func (r Rules) Affect(report *findings.Report, earlier Rules) bool {
	for check, now := range r {
		i := slices.IndexFunc(report.Results, func(result findings.Result) bool { return result.Check == check })
		if i >= 0 && report.Results[i].Status == findings.NotApplicable {
			continue
		}

		if was := earlier[check]; was != now && !strings.HasPrefix(was, now+" ") {
			return true
		}
	}

	return false
}

// perFile lists the checks that are slow because they read every file of every dependency, and that judge each file
// independently.
var perFile = []string{"malicious-code", "obfuscation", "yara"}

// withMemo makes the checks read each dependency once for each build of this program.
func (o Options) withMemo(all []findings.Check) []findings.Check {
	self, _ := os.Executable()

	info, err := os.Stat(self)
	if err != nil {
		return all
	}

	if o.Memo == "" {
		return all
	}

	memo := &files.Memo{Dir: o.Memo}
	rules := o.Rules()

	for i, c := range all {
		if slices.Contains(perFile, c.Name) {
			all[i] = memo.Remembering(c, fmt.Sprint(info.Size(), info.ModTime().UnixNano(), rules[c.Name]))
		}
	}

	return all
}
