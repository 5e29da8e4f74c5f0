package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestRestoreListsWhatItTookBack(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	old := filepath.Join(dir, "old")
	file := filepath.Join(dir, "hub.tgz")

	var out strings.Builder

	add := []string{"admin", "user", "add", "leaver", "--email", "leaver@acme.example", "--data", old}
	if run(t.Context(), add, strings.NewReader("correct horse battery"), &out, &out) != 0 {
		t.Fatal(&out)
	}

	expect(t, 0, "Backup saved", "admin", "backup", file, "--data", old)
	expect(t, 0, "leaver", "admin", "user", "disable", "leaver", "--data", old)
	expect(t, 0, "no record of a restore", "admin", "restore", "review", "--data", old)
	expect(t, 1, "no record of a restore", "admin", "restore", "review", "--revoke-keys", "--data", old)

	const decision = "changed leaver's account. Disabled: "

	data := filepath.Join(dir, "exact")
	expect(t, 1, "names no hub", "admin", "restore", file, "--data", data, "--replaced", dir)
	expect(t, 0, decision, "admin", "restore", file, "--data", data, "--replaced", old)

	data = filepath.Join(dir, "kinds")
	expect(t, 0, "- Leavers: ", "admin", "restore", file, "--data", data)
	expect(t, 2, "is not a time", "admin", "restore", "record", "--data", data, "--since", "yesterday")
	expect(t, 0, decision, "admin", "restore", "record", "--data", data, "--replaced", old)
	expect(t, 0, "Confirmed", "admin", "restore", "review", "--data", data, "--confirm")
	expect(t, 0, "This was confirmed", "admin", "restore", "review", "--data", data)
	expect(t, 0, "Signed everyone out", "admin", "restore", "review", "--data", data, "--sign-out")
	expect(t, 0, "to its state of 2020-03-01 09:30", "admin", "restore", "record", "--data", data, "--since", "2020-03-01T09:30:00Z")
}
