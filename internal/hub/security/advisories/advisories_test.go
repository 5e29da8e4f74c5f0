package advisories

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func FuzzZip(f *testing.F) {
	var b bytes.Buffer

	z := zip.NewWriter(&b)
	w, _ := z.Create("a.json")
	_, _ = w.Write([]byte("{}"))
	_ = z.Close()

	f.Add(b.Bytes())
	f.Add(b.Bytes()[:b.Len()-9])
	f.Fuzz(func(t *testing.T, data []byte) {
		file, err := os.Create(filepath.Join(t.TempDir(), "a.zip"))
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()

		_, _ = file.Write(data)
		got := ""
		_ = eachInZip("a.zip", file, func(_ string, data []byte, _ error) error { got = string(data); return nil })

		if bytes.Equal(data, b.Bytes()) && got != "{}" {
			t.Errorf("read %q", got)
		}
	})
}
