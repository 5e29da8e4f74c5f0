package sqlstore

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestChangesOfAccessHaveAnEvent finds the next function that would leave a cached lookup of a credential valid.
func TestChangesOfAccessHaveAnEvent(t *testing.T) {
	t.Parallel()

	changes := regexp.MustCompile(`(UPDATE|DELETE FROM|INSERT INTO) (tokens|accounts|namespaces|members|shares)\b`)
	allowed := map[string]string{
		"TouchToken": "only notes the last use", "PurgeExpired": "deletes what has no effect anymore",
		"dropAccess": "is a part of other changes", "Spend": "has an event when it revokes",
	}
	files, _ := filepath.Glob("*.go")

	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}

		for _, function := range strings.Split(string(source), "\nfunc ")[1:] {
			head, _, _ := strings.Cut(strings.TrimPrefix(function, "(s *Store) "), "(")
			hasEvent := strings.Contains(function, "s.finishAccess(") || strings.Contains(function, "\n\t\ts.appendEvents(")

			if changes.MatchString(function) && !hasEvent && allowed[head] == "" && !strings.HasSuffix(file, "_test.go") {
				t.Errorf("%s: %s must end with finishAccess", file, head)
			}
		}
	}
}
