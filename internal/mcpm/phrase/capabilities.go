package phrase

import "github.com/mcphub/mcphub/internal/core"

// Counts returns the number of capabilities of each type, such as "2 tools". Skills are only named if there are some.
func Counts(list []core.Capability) []string {
	f := core.LatestFacts{}.Counting(list)

	counts := []string{core.Plural(f.Tools, "tool"), core.Plural(f.Resources, "resource"), core.Plural(f.Prompts, "prompt")}
	if f.Skills > 0 {
		counts = append(counts, core.Plural(f.Skills, "skill"))
	}

	return counts
}
