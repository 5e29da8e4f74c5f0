package engine

import (
	"bytes"
	"io"
	"strings"
	"testing"
)

func TestPathsOfWindowsInAContainer(t *testing.T) {
	for text, want := range map[string]string{
		`C:\My Project\a.js`:                 "/mnt/c/My Project/a.js",
		`d:/notes/`:                          "/mnt/d/notes",
		`--root=C:\a`:                        "--root=/mnt/c/a",
		`PYTHONPATH=C:\a;D:\b`:               "PYTHONPATH=/mnt/c/a:/mnt/d/b",
		`DB=sqlite:///C:\a.db`:               "DB=sqlite:////mnt/c/a.db",
		`file:///C:/a`:                       "file:///mnt/c/a",
		`site.addsitedir("C:\\a\\b"); f("")`: `site.addsitedir("/mnt/c/a/b"); f("")`,
		`https://example.com/C:/a`:           "https://example.com/C:/a",
		`TOKEN=ab:\c`:                        `TOKEN=ab:\c`,
		"/tmp":                               "/tmp",
	} {
		if got := fromDrives(text); got != want {
			t.Errorf("%s became %s, want %s", text, got, want)
		}
	}
}

type frames struct {
	io.Reader
	io.WriteCloser
}

func FuzzAttached(f *testing.F) {
	f.Add("\x01\x00\x00\x00\x00\x00\x00\x02ab\x02\x00\x00\x00\x00\x00\x00\x01e\x01\x00\x00\x00\xff\xff\xff\xffc")

	f.Fuzz(func(t *testing.T, stream string) {
		var errs bytes.Buffer

		out, _ := io.ReadAll(&attached{ReadWriteCloser: frames{Reader: strings.NewReader(stream)}, errs: &errs})
		if len(out)+errs.Len() > max(0, len(stream)-8) {
			t.Errorf("%q gave %q and %q", stream, out, errs.String())
		}

		fromDrives(stream)
	})
}
