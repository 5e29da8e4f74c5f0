package web

import (
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/format/findings"
)

// byTool groups flagged changes by their tool, since one text often breaks several rules. The worst must come first.
func byTool(all []findings.Finding) (tools [][]findings.Finding) {
	for _, f := range all {
		if i := slices.IndexFunc(tools, func(group []findings.Finding) bool { return group[0].Tool == f.Tool }); i >= 0 {
			tools[i] = append(tools[i], f)
		} else {
			tools = append(tools, []findings.Finding{f})
		}
	}

	return tools
}

func excerptsOf(all []findings.Finding) (texts []string) {
	for _, f := range all {
		if f.Excerpt != "" && !slices.Contains(texts, f.Excerpt) {
			texts = append(texts, f.Excerpt)
		}
	}

	if len(texts) == 0 {
		return []string{"No text"}
	}

	return texts
}

func changeColor(all []findings.Finding) string {
	if slices.ContainsFunc(all, func(f findings.Finding) bool { return f.List == findings.Proven }) {
		return "notice-red"
	}

	return "notice-amber"
}

// onDay returns " on Jan 2, 2006", or "" for the zero time.
func onDay(t time.Time) string {
	if t.IsZero() {
		return ""
	}

	return t.UTC().Format(" on Jan 2, 2006")
}
