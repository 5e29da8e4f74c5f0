package smoke

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// log verifies the transparency log with the keys that the hub itself serves. That shows that the log works, but not who runs it.
func (r *run) log(ctx context.Context) (string, error) {
	roots, err := r.hub.TrustRoots(ctx)
	if err != nil {
		return "", err
	}

	if r.root, err = proof.Follow(nil, roots.Roots); err != nil {
		return "", err
	}

	a, err := r.fetch(ctx, r.URL+"/log/checkpoint", "text/plain")
	if err != nil {
		return "", err
	}

	checkpoint, err := proof.ParseCheckpoint(string(a.body))
	if err != nil {
		return "", err
	}

	if err := r.root.VerifyCheckpoint(checkpoint); err != nil {
		return "", err
	}

	if err := checkpoint.Fresh(time.Now()); err != nil {
		return "", err
	}

	detail := "the checkpoint is recent and signed with the hub's key"
	if r.sample == nil {
		return detail, nil
	}

	return detail + ", and includes " + r.sample.Name, r.checkLogProof(ctx, r.hub, r.sample.Name, r.sample.Version)
}

// checkLogProof checks the proof that mcpm asks for when it installs a version.
func (r *run) checkLogProof(ctx context.Context, hub *wire.Client, name, version string) error {
	v, err := hub.ProvenVersion(ctx, name, version, "", wire.ProofQuery{Root: r.root.Version})
	if err != nil {
		return fmt.Errorf("cannot get the proof of %s: %w", name, err)
	}

	if v.Proof == nil {
		return fmt.Errorf("%s %s has no proof", name, version)
	}

	_, logged, err := v.Proof.Open(r.root)
	if err != nil {
		return err
	}

	return logged.Matches(version, v.ManifestDigest, "")
}

func (r *run) download(ctx context.Context) (string, error) {
	var found struct{ Servers []wire.Server }
	if err := r.fetchJSON(ctx, "/api/v1/search?package=bundle&sort=updated&limit=5", &found); err != nil {
		return "", err
	}

	for _, s := range found.Servers {
		if !s.State.Resolvable() || !isPublic(s) { // The hub refuses a yanked version if it is recalled.
			continue
		}

		v, err := r.hub.Version(ctx, s.Name, s.Version, "")
		if err != nil {
			return "", err
		}

		if v.Bundle != nil {
			detail := fmt.Sprintf("%s %s (%s) matches its digest", s.Name, s.Version, human.Bytes(v.Bundle.Size))
			return detail, downloadBundle(ctx, r.hub, s.Name, s.Version, v.Bundle.Digest)
		}
	}

	return "", skip("no public server has a bundle")
}

func downloadBundle(ctx context.Context, hub *wire.Client, name, version, want string) error {
	body, _, err := hub.Bundle(ctx, name, version, 0)
	if err != nil {
		return fmt.Errorf("cannot download %s %s: %w", name, version, err)
	}
	defer body.Close()

	err = digest.CheckDigest(want, io.LimitReader(body, registry.DefaultMaxBundle+1))
	if core.KindOf(err) == core.Integrity {
		return fmt.Errorf("the download of %s %s does not match its digest: %w", name, version, err)
	}

	return err
}
