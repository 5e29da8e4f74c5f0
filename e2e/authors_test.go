package e2e

import (
	"image"
	"image/png"
	"os"
	"path/filepath"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/testenv"
	"github.com/rogpeppe/go-internal/testscript"
)

// TestAuthors leads servers from an empty folder to another person's sandbox. With -v, it shows how long each takes.
func TestAuthors(t *testing.T) {
	t.Parallel()
	testenv.Slow(t, "installs real packages")

	picture, err := os.Create(filepath.Join(t.TempDir(), "picture.png"))
	if err != nil {
		t.Fatal(err)
	}
	defer picture.Close()

	if err := png.Encode(picture, image.NewGray(image.Rect(0, 0, 64, 64))); err != nil {
		t.Fatal(err)
	}

	testscript.Run(t, scripts("testdata/authors", "PICTURE="+picture.Name()))
}
