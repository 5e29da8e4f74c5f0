package manifest

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// Max is the maximum length of a value, in bytes. Values must fit into environment variables.
const Max = 64 << 10

// Rule defines the valid values of an input.
type Rule struct {
	Type    string   // Type is number, boolean, or anything else for text; files need not exist.
	Choices []string // Choices is nil for any.
	Secret  bool     // Secret keeps the value out of errors.
}

// Check returns an error unless v is a valid value for the input called name: of its type, one of its choices, and
// usable as an argument or environment variable. It fails with TooLarge or Invalid.
func (r Rule) Check(name, v string) error {
	shown := human.Quote(v)
	if r.Secret {
		shown = "invalid"
	}

	switch {
	case len(v) > Max:
		return core.Errorf(core.TooLarge, "the value of %s has %d bytes; at most %d are allowed", name, len(v), Max)
	case strings.ContainsRune(v, 0):
		return core.Errorf(core.Invalid, "the value of %s contains a NUL byte", name)
	case len(r.Choices) > 0 && !slices.Contains(r.Choices, v):
		return core.Errorf(core.Invalid, "%s is %s; it must be one of %s", name, shown, strings.Join(r.Choices, ", "))
	case r.Type == "number" && !isNumber(v):
		return core.Errorf(core.Invalid, "%s is %s; it must be a number", name, shown)
	case r.Type == "boolean" && v != "true" && v != "false":
		return core.Errorf(core.Invalid, "%s is %s; it must be true or false", name, shown)
	}

	return nil
}

func isNumber(v string) bool {
	f, err := strconv.ParseFloat(v, 64)
	return err == nil && !math.IsNaN(f) && !math.IsInf(f, 0)
}
