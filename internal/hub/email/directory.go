package email

import (
	"bytes"
	"context"
	"crypto/rand"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/wneessen/go-mail"
)

// maxFiles is how many messages a directory keeps.
const maxFiles = 1000

// directory stores messages for a hub without an SMTP server.
type directory struct {
	path string
	log  *slog.Logger
}

func (d *directory) deliver(_ context.Context, m *mail.Msg) error {
	for _, part := range m.GetParts() {
		part.SetEncoding(mail.NoEncoding) // so that links can be copied from the file
	}

	m.SetEncoding(mail.NoEncoding)

	var text bytes.Buffer
	if _, err := m.WriteTo(&text); err != nil {
		return err
	}

	if err := os.MkdirAll(d.path, 0o700); err != nil {
		return err
	}

	file := filepath.Join(d.path, time.Now().UTC().Format("20060102-150405.000000-")+rand.Text()[:6]+".eml")
	if err := os.WriteFile(file, text.Bytes(), 0o600); err != nil {
		return err
	}

	d.log.Info("email written to a file, because smtp-url is not set", "to", strings.Join(m.GetToString(), ", "), "file", file)

	// The message is stored, so a failure to remove old ones must not repeat it.
	files, _ := os.ReadDir(d.path)
	files = slices.DeleteFunc(files, func(f os.DirEntry) bool { return filepath.Ext(f.Name()) != ".eml" })

	for _, old := range files[:max(0, len(files)-maxFiles)] {
		_ = os.Remove(filepath.Join(d.path, old.Name()))
	}

	return nil
}
