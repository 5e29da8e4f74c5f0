package programs

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "echo" {
		_ = json.NewEncoder(os.Stdout).Encode(os.Args[2:])
		return
	}

	m.Run()
}

// echoBatch returns a batch file that passes its arguments to a program, as those of npm do.
func echoBatch(t *testing.T) string {
	t.Helper()

	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}

	file := filepath.Join(t.TempDir(), "my tool.cmd")
	if err := os.WriteFile(file, []byte(`@"`+exe+`" echo %*`+"\r\n"), 0o700); err != nil {
		t.Fatal(err)
	}

	return file
}

func TestBatchFileGetsItsArguments(t *testing.T) {
	file := echoBatch(t)

	for _, arg := range []string{
		"plain", "", "two words", "a&echo.second", "a|b", "a>b", "pkg@^1.2", "(a)", "!PATH!", "a;b,c=d", `C:\My Files\`, "100%", "%PATH%", "é",
	} {
		out, err := Command(t.Context(), file, arg, "last").CombinedOutput()

		var got []string
		if err != nil || json.Unmarshal(out, &got) != nil || !slices.Equal(got, []string{arg, "last"}) {
			t.Errorf("%q arrived as %s: %v", arg, out, err)
		}
	}
}

// Go's own programs read a doubled quote by older rules than Node.js and Python, so this test compares the text.
func TestQuoteStaysInsideOfQuotes(t *testing.T) {
	if got, want := batchWord(`a\"&b`), `"a\\""&b"`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestBatchFileRefusesLineBreaks(t *testing.T) {
	if err := Command(t.Context(), echoBatch(t), "a\nb").Run(); err == nil || !strings.Contains(err.Error(), "line break") {
		t.Errorf("error %v", err)
	}
}

func TestEnvironNamesPath(t *testing.T) {
	path := os.Getenv("PATH")
	t.Setenv("PATH", "")
	os.Unsetenv("PATH")
	t.Setenv("Path", path)

	if !slices.Contains(Environ(), "PATH="+path) {
		t.Error("PATH is missing")
	}
}
