package main

import (
	"regexp"
	"strings"
	"testing"
)

func TestUserCommands(t *testing.T) {
	t.Parallel()

	data := t.TempDir()
	admin := func(args string) string { return said(t, append(strings.Fields("admin "+args), "--data", data)...) }

	admin("user add ada --email ada@acme.example --no-password")
	admin("user add bob --email bob@other.example --no-password")
	admin("key ada --name first")
	admin("key ada --name second")

	first := regexp.MustCompile(`(\S+) "first"`).FindStringSubmatch(admin("user show ada"))[1]

	for _, step := range [][2]string{
		{"user list @acme.example", `^name.*\nada .*active +ada\n$`},
		{"user role ada admin", "ada has the role admin"},
		{"user revoke ada " + first, "Revoked"},
		{"user show ada@acme.example", `(?s)role +admin\n.*namespaces +ada\nkey +\S+ "second"[^\n]*\n$`},
		{"user revoke ada", "revoked the keys of ada"},
		{"user show ada", `namespaces +ada\n$`},
		{"user disable bob", "bob is disabled"},
		{"user list disabled", `^name.*\nbob .*\n$`},
		{"user delete bob --yes", "Deleted bob"},
		{"user list bob", `^name.*\n$`},
	} {
		if got := admin(step[0]); !regexp.MustCompile(step[1]).MatchString(got) {
			t.Errorf("%s: %s", step[0], got)
		}
	}

	for args, want := range map[string]string{"delete ada": "--yes", "role ada king": "user or admin", "revoke ada 1": "no session or key", "show eve": "not found"} {
		if code, _, errs := command(t, append(strings.Fields("admin user "+args), "--data", data)...); code == 0 || !strings.Contains(errs, want) {
			t.Errorf("%s: exit %d: %s", args, code, errs)
		}
	}

	if code, _, errs := command(t, "admin", "user", "disable", "ada", "--data", data); code != 0 || !strings.Contains(errs, "no administrator now") {
		t.Errorf("exit %d: %s", code, errs)
	}
}
