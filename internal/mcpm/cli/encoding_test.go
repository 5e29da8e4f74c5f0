package cli_test

import (
	"strings"
	"testing"
)

// inUTF16 encodes text like a redirection in PowerShell.
func inUTF16(s string) string {
	var b strings.Builder
	for _, r := range "\ufeff" + s {
		b.WriteByte(byte(r))
		b.WriteByte(byte(r >> 8))
	}

	return b.String()
}

// TestSecretsAsPeopleSaveThem: a secret from a pipe is stored correctly, whatever encoding the editor or shell used.
func TestSecretsAsPeopleSaveThem(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.ring = &ring{values: map[string]string{}}
	w.hub.add(t, asker, nil)
	w.must("install", "@acme/asker", "--yes", "--no-hosts")

	for given, want := range map[string]string{
		"\ufeffabc\r\n": "abc", inUTF16("abc\r\n"): "abc", inUTF16("é€\n"): "é€", " abc \n": " abc ", "abc\n\n": "abc\n",
	} {
		w.input = given
		if code, _, errw := w.mcpm("config", "@acme/asker", "--set", "TOKEN"); code != 0 {
			t.Errorf("%q: exit %d, %s", given, code, errw)
		}

		if _, out, _ := w.mcpm("config", "@acme/asker", "--get", "TOKEN", "--reveal"); out != want+"\n" {
			t.Errorf("%q is stored as %q, want %q", given, out, want)
		}
	}

	w.input = "B\xfcro"
	code, _, errw := w.mcpm("config", "@acme/asker", "--set", "TOKEN")

	want := "error: the value on stdin is not UTF-8: line 1 has the byte 0xfc, as in Windows-1252 or another encoding\n" +
		"hint: save it as UTF-8; in PowerShell: Set-Content -Encoding utf8 FILE VALUE\n"
	if code != 2 || errw != want {
		t.Errorf("exit %d, %s", code, errw)
	}

	w.input = inUTF16("correct horse\r\n")
	if code, _, errw := w.mcpm("login", "--user", "acme", "--password-stdin"); code != 0 {
		t.Errorf("login: exit %d, %s", code, errw)
	}
}

// TestDoctorFindsDamagedSecrets: doctor names values that an earlier mcpm stored incorrectly, without showing them.
func TestDoctorFindsDamagedSecrets(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.ring = &ring{values: map[string]string{}}
	w.hub.add(t, asker, nil)
	w.must("install", "-g", "@acme/asker", "--yes", "--no-hosts")
	w.must("install", "@acme/asker", "--yes", "--no-hosts")
	w.must("config", "@acme/asker", "--set", "TOKEN=\ufeffhunter2", "--set", "ROOT=/B\ufffdro")
	w.must("config", "-g", "@acme/asker", "--set", "TOKEN={env:ASKER_TOKEN}")

	_, out, _ := w.mcpm("doctor", "--json")
	for _, want := range []string{
		"TOKEN in " + w.path("shop") + " has a wrong value: it begins with a byte-order mark",
		"mcpm config @acme/asker --set TOKEN",
		"TOKEN for all projects has a wrong value: it is a placeholder that only an AI application can replace",
		"ROOT in " + w.path("shop") + " has a wrong value: it contains characters that could not be decoded (U+FFFD)",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("doctor does not say %q", want)
		}
	}

	if strings.Contains(out, "hunter") || strings.Contains(out, "ASKER_TOKEN") || strings.Count(out, "has a wrong value") != 3 {
		t.Errorf("it shows a value, or takes a good one for damaged:\n%s", out)
	}
}
