package e2e

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	domain "github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/osv/osvtest"
)

// BenchmarkAudit starts "mcpm audit --offline" for 50 servers with 10,000 packages, and 250,000 invented advisories.
func BenchmarkAudit(b *testing.B) {
	dir := b.TempDir()
	data, osv := filepath.Join(dir, "data"), filepath.Join(dir, "all.zip")
	must := func(err error) {
		b.Helper()

		if err != nil {
			b.Fatal(err)
		}
	}

	h, err := startHub(data, os.Environ(), "--starter=false")
	must(err)
	b.Cleanup(h.kill)
	must(writeLargeProject(dir, h.url))
	must(writeAdvisories(osv))

	if out, err := exec.Command(filepath.Join(bin(), "mcphub"), "admin", "advisories", "import", osv, "--data", data).CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, out)
	}

	audit := func(args ...string) {
		cmd := exec.Command(filepath.Join(bin(), "mcpm"), append(args, "audit", "-C", dir)...)
		cmd.Env = append(os.Environ(), "MCPM_HOME="+filepath.Join(dir, "home"), "MCPM_REGISTRY="+h.url)

		if out, err := cmd.CombinedOutput(); !bytes.Contains(out, []byte("400 ")) {
			b.Fatalf("%v: %.2000s", err, out)
		}
	}

	audit()
	must(h.stop())

	for b.Loop() {
		audit("--offline")
	}
}

func writeAdvisories(path string) error {
	var packed bytes.Buffer

	z := zip.NewWriter(&packed)

	for _, e := range osvtest.Many(250_000, time.Now()) {
		w, err := z.CreateHeader(&zip.FileHeader{Name: e.ID + ".json"})
		if err != nil {
			return err
		}

		if err := json.NewEncoder(w).Encode(e); err != nil {
			return err
		}
	}

	if err := z.Close(); err != nil {
		return err
	}

	return os.WriteFile(path, packed.Bytes(), 0o600)
}

func writeLargeProject(dir, url string) error {
	lock := store.NewLockfile()

	for s := range 50 {
		all := map[string]any{}

		for i := range 200 {
			needs := map[string]string{fmt.Sprint("lib-", s*200+(2*i+1)%200): "^1.0.0", fmt.Sprint("lib-", s*200+(2*i+2)%200): "^1.0.0"}
			all[fmt.Sprint("node_modules/lib-", s*200+i)] = map[string]any{"version": "1.4.0", "integrity": digest.SRI512(nil), "dependencies": needs}
		}

		tree := &store.Tree{Integrity: digest.SRI512(nil), Document: domain.JSON(map[string]any{"packages": all})}
		lock.Servers[domain.Name(fmt.Sprint("acme/s", s))] = &store.Locked{Version: "1.0.0", Registry: url, Manifest: digest.SHA256(nil),
			Artifacts: []store.Artifact{{Type: "npm", Identifier: fmt.Sprint("lib-", s*200), Version: "1.4.0", Tree: tree}}}
	}

	text, err := lock.Bytes()

	return errors.Join(err, os.WriteFile(filepath.Join(dir, store.LockFile), text, 0o600), os.WriteFile(filepath.Join(dir, "mcp.json"), []byte("{}"), 0o600))
}
