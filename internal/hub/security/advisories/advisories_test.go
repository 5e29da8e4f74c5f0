package advisories

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"sync"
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

// BenchmarkZip compares eachInZip with archive/zip on an archive with as many entries as OSV has for npm.
func BenchmarkZip(b *testing.B) {
	file, err := os.Create(filepath.Join(b.TempDir(), "all.zip"))
	if err != nil {
		b.Fatal(err)
	}
	defer file.Close()

	archive := zip.NewWriter(file)

	for i := range 220_000 {
		w, _ := archive.CreateHeader(&zip.FileHeader{Name: fmt.Sprintf("MAL-2026-%d.json", i)})
		_, _ = w.Write([]byte("{}"))
	}

	if err := archive.Close(); err != nil {
		b.Fatal(err)
	}

	for name, read := range map[string]func(each func()) error{
		"own": func(each func()) error {
			return eachInZip("all.zip", file, func(string, []byte, error) error { each(); return nil })
		},
		"standard": func(each func()) error {
			r, err := zip.OpenReader(file.Name())
			if err != nil {
				return err
			}
			defer r.Close()

			for _, f := range r.File {
				content, err := f.Open()
				if err != nil {
					return err
				}

				_, _ = io.Copy(io.Discard, content)

				each()
			}

			return nil
		},
	} {
		b.Run(name, func(b *testing.B) {
			var memory runtime.MemStats

			measure := sync.OnceFunc(func() {
				runtime.GC()
				runtime.ReadMemStats(&memory)
			})

			for b.Loop() {
				if err := read(measure); err != nil {
					b.Fatal(err)
				}
			}

			b.ReportMetric(float64(memory.HeapAlloc)/1e6, "live-MB")
		})
	}
}
