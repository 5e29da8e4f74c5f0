package dependencies

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv/osvtest"
)

func TestReachability(t *testing.T) {
	now := time.Now()
	db := osvtest.File(t, now, osvtest.Entry("A-1", "npm", "deep", "2.0.0", now), osvtest.Entry("A-2", "npm", "idle", "2.0.0", now),
		osvtest.Entry("A-3", "PyPI", "pyyaml", "6.0", now), osvtest.Entry("A-4", "Debian:12", "glibc", "2.36-10", now),
		osvtest.Entry("A-5", "Alpine:v3.20", "musl", "1.3-r0", now))

	for code, idle := range map[string]string{
		"import a from 'a'": "unreachable", "require('a'); require(name)": "known", "import('a'); const r = require;": "known",
	} {
		part := findings.Part{Kind: findings.Bundle, Name: "bundle", Dir: t.TempDir(), Own: []string{"."}}

		for name, text := range map[string]string{"index.js": code, "main.py": "import os, yaml as y", "node_modules/a/i.js": "require('deep/x')",
			"node_modules/deep/package.json": `{"version":"1.0.0"}`, "node_modules/deep/x.js": "",
			"node_modules/idle/package.json": `{"version":"1.0.0"}`, "node_modules/idle/i.js": "",
			"lib/PyYAML-5.0.dist-info/METADATA": "Name: PyYAML\nVersion: 5.0\n", "lib/PyYAML-5.0.dist-info/RECORD": "yaml/__init__.py,,\n", "lib/yaml/__init__.py": "",
			"etc/os-release": "ID=debian\nVERSION_ID=\"12\"\n", "var/lib/dpkg/status": "Package: libc6\nSource: glibc\nVersion: 2.36-9\n"} {
			path := filepath.Join(part.Dir, name)
			if os.MkdirAll(filepath.Dir(path), 0o700) != nil || os.WriteFile(path, []byte(text), 0o600) != nil {
				t.Fatal(path)
			}
		}

		all, err := Inventory(part)
		r := Checks(Options{Database: db})[1].Result(t.Context(), &findings.Target{Parts: []findings.Part{part}, Packages: all})
		want := map[string]string{"A-1": "reachable", "A-2": idle, "A-3": "reachable", "A-4": "known"}

		for _, f := range r.Findings {
			if f.Rule != "vulnerabilities/"+want[f.Advisory] || len(r.Findings) != 4 {
				t.Errorf("%s: %+v", code, f)
			}
		}

		if err != nil || r.Status != findings.Completed || len(r.Findings) == 0 {
			t.Errorf("%s: %v, %+v", code, err, r)
		}
	}
}

func TestOutdatedDatabaseNeverPasses(t *testing.T) {
	old := time.Now().AddDate(0, 0, -8)
	target := &findings.Target{Packages: []findings.Package{{Ecosystem: "npm", Name: "evil", Version: "1.0.0"}}}

	for _, path := range []string{"", "missing", osvtest.File(t, old, osvtest.Entry("MAL-1", "npm", "evil", "", old))} {
		for i, c := range Checks(Options{Database: path}) {
			r := c.Result(t.Context(), target)
			if strong := len(r.Findings) == 1 && r.Findings[0].Strong(); r.Status != findings.NotRun || strong != (i == 0 && strings.HasSuffix(path, ".db")) {
				t.Errorf("%q: %+v", path, r)
			}
		}
	}
}

func TestFunctionsOfGoPrograms(t *testing.T) {
	f, err := os.Open(os.Args[0])
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	present := map[string]bool{"runtime main": false, "testing T.Run": false, "net/smtp": false}
	if !markFunctions(f, present) || !present["runtime main"] || !present["testing T.Run"] || present["net/smtp"] || builtFrom(f) == nil {
		t.Error(present)
	}
}
