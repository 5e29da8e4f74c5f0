package gateway

import (
	"strings"
	"testing"
)

// FuzzSkillURI: whatever address a server chooses, the one that clients see leads to that server.
func FuzzSkillURI(f *testing.F) {
	for _, uri := range []string{"skill://report/SKILL.md", "file:///a/SKILL.md", "urn:a", "ui://a", "a/b://c", "://", "skill://"} {
		f.Add(uri)
	}

	b := &backend{member: Member{Prefix: "one"}}

	f.Fuzz(func(t *testing.T, own string) {
		exposed := b.skillURI(own)
		if got := prefixInURI(exposed); got != "one" {
			t.Errorf("%q leads to %q", exposed, got)
		}

		prefix, back := splitSkillURI(exposed)
		if prefix != "" && back != own && strings.Count(own, ":") == 1 {
			t.Errorf("%q became %q", own, back)
		}
	})
}
