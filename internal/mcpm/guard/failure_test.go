package guard

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

func TestUnmarkedErrors(t *testing.T) {
	t.Parallel()

	for text, want := range map[string]bool{
		`{"content":[{"type":"text","text":"No"}],"isError":true}`: true,
		`{"output":"","error":"no access"}`:                        true,
		`{"took":3,"success":false}`:                               true,
		"fatal: bad object":                                        true,
		"/src is not a Git repository":                             true,
		`{"content":[],"isError":false}`:                           false,
		`{"items":[{"isError":true}],"error":null}`:                false,
		"On branch main":                                           false,
	} {
		line := core.JSON(map[string]any{"result": map[string]any{"content": []any{map[string]string{"text": text}}}})

		if _, got := errorMessageOf(line); got != want {
			t.Errorf("%s: %v", text, got)
		}
	}
}
