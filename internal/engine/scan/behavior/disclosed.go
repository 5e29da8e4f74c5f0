package behavior

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/format/findings"
)

// lowerDisclosed makes it low to open credentials whose file the server's readme names. Signs of theft stay as they are.
func lowerDisclosed(ctx context.Context, t *findings.Target, all []findings.Finding) []findings.Finding {
	excusable := func(f findings.Finding) bool {
		return f.Rule == "behavior/decoy-read" && f.Severity == core.Medium && !f.Malicious
	}
	if !slices.ContainsFunc(all, excusable) {
		return all
	}

	_ = files.Walk(ctx, t, func(file files.File) error { // A readme that cannot be read excuses nothing.
		if !file.Own || (!strings.HasPrefix(file.Name(), "readme") && file.Name() != "metadata") {
			return nil
		}

		text, err := file.Read()

		for i, f := range all {
			named := bytes.Contains(text.Bytes, []byte(f.File)) || (f.File == "~/.kube/config" && bytes.Contains(text.Bytes, []byte("kubeconfig")))
			if excusable(f) && named {
				all[i].Severity, all[i].Message = core.Low, f.Message+" Its readme names that file."
			}
		}

		return err
	})

	return all
}
