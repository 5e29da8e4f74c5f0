package docs

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestArchitectureNamesExistingFolders(t *testing.T) {
	t.Parallel()

	folder := regexp.MustCompile("`((?:internal|cmd|bench|e2e|docs|tools)[a-z0-9/]*)/?`")

	for _, m := range folder.FindAllStringSubmatch(read(t, "ARCHITECTURE.md"), -1) {
		if _, err := os.Stat("../" + m[1]); err != nil {
			t.Errorf("ARCHITECTURE.md names `%s`, which does not exist", m[1])
		}
	}
}

func TestArchitectureListsEveryPackage(t *testing.T) {
	t.Parallel()

	table := regexp.MustCompile("(?m)^\\| packages in `(.*)` .*\n.*\n((?:\\|.*\n)+)")
	withoutMarks := strings.NewReplacer("`", "", ",", "")

	tables := table.FindAllStringSubmatch(read(t, "ARCHITECTURE.md"), -1)
	if len(tables) == 0 {
		t.Fatal("ARCHITECTURE.md has no table of packages")
	}

	for _, m := range tables {
		var named []string

		for row := range strings.Lines(m[2]) {
			firstCell := strings.Split(row, "|")[1]
			named = append(named, strings.Fields(withoutMarks.Replace(firstCell))...)
		}

		slices.Sort(named)

		entries, err := os.ReadDir("../" + m[1])
		if err != nil {
			t.Fatal(err)
		}

		var found []string
		for _, e := range entries {
			found = append(found, e.Name())
		}

		if diff := cmp.Diff(named, found); diff != "" {
			t.Errorf("the table in ARCHITECTURE.md (-) and the packages in %s (+) differ:\n%s", m[1], diff)
		}
	}
}
