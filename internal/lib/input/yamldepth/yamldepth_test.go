package yamldepth_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/input/yamldepth"
)

func TestCheck(t *testing.T) {
	for _, part := range []string{"[", "{a: ", "- ", "? ", "[a,", "a: [\n"} {
		err := yamldepth.Check("x: 1\n" + strings.Repeat(part, 20000))
		if err == nil || !strings.HasPrefix(err.Error(), "is nested deeper than 100 levels on line ") {
			t.Errorf("%q: %v", part, err)
		}
	}

	if err := yamldepth.Check(strings.Repeat("a: 1\n", 10001)); err == nil || err.Error() != "has 10001 keys; at most 10000 are allowed" {
		t.Errorf("many keys: %v", err)
	}

	fine := "list: [[1, 2], {a: [3]}]\ntext: 'a [ b { c'\nblock: |\n  " + strings.Repeat("[ ", 1000) + "\n" + strings.Repeat("- [a, b]\n", 1000)
	if err := yamldepth.Check(fine); err != nil {
		t.Error(err)
	}
}
