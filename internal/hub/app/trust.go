package app

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/runtime/changelog"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/mcphub/mcphub/internal/hub/security/notary/attest"
	"github.com/mcphub/mcphub/internal/hub/security/notary/rebuild"
	"github.com/mcphub/mcphub/internal/hub/security/notary/sigstore"
	"github.com/mcphub/mcphub/internal/lib/input"
)

// RebuildStep is the command with which the hub starts itself in the sandbox of a rebuild.
const RebuildStep = "rebuild-step"

func (h *Hub) openNotary(ctx context.Context) error {
	c := notary.Config{
		Store:    h.Store,
		Registry: h.Registry,
		Log:      h.Log,
		Now:      Now,
		HTTP:     OperatorClient(h.Config, time.Minute),
		Replica:  h.OnReplica(),
	}

	for _, text := range h.Config.Trust.Witnesses {
		w, err := notary.ParseWitness(text)
		if err != nil {
			return err
		}

		c.Witnesses = append(c.Witnesses, w)
	}

	if err := h.AddProvenance(&c, filepath.Join(h.Config.Data, "rebuild")); err != nil {
		return err
	}

	service, err := notary.New(ctx, c)
	if err != nil {
		return err
	}

	h.Registry.AddCondition(service.CheckUpload)
	h.Notary = service
	service.AddJobs(h.Jobs)

	if h.Config.Trust.SigstoreRoot != "" {
		h.Jobs.AddTask(jobs.Task{
			Name:    "sigstore-root",
			Every:   24 * time.Hour,
			EachHub: true,
			Quiet:   true,
			Run:     h.warnOfSigstoreRoot,
		})
	}

	return nil
}

// sigstoreRootAge is the age from which a trusted root may lack an authority. GitHub adds one about every six months.
const sigstoreRootAge = 90 * 24 * time.Hour

func (h *Hub) warnOfSigstoreRoot(ctx context.Context) error {
	file := h.Config.Trust.SigstoreRoot

	info, err := os.Stat(file)
	if err == nil && Now().Sub(info.ModTime()) > sigstoreRootAge {
		h.Log.WarnContext(ctx, "the Sigstore trusted root is old, so new attestations may count as untrusted", "file", file,
			"written", info.ModTime().UTC().Format(time.DateOnly), "hint", "write it again with gh attestation trusted-root, and restart the hub")
	}

	return err
}

// AddProvenance lets a notary look for attestations, and rebuild bundles in dir, if the settings ask for it.
func (h *Hub) AddProvenance(to *notary.Config, dir string) error {
	c := h.Config
	t := h.Config.Trust

	if t.SigstoreRoot != "" {
		var roots sigstore.Roots

		text, err := input.File(t.SigstoreRoot, 4<<20)
		if err == nil {
			roots, err = sigstore.ParseRoots(text)
		}

		if err != nil {
			return core.Errorf(core.Invalid, "sigstore-root %s: %v", t.SigstoreRoot, err).WithHint("write the file with: gh attestation trusted-root")
		}

		to.Attester = (&attest.Finder{
			Roots:        roots,
			NPM:          strings.TrimRight(t.NPM, "/"),
			PyPI:         strings.TrimRight(t.PyPI, "/"),
			Now:          Now,
			GitHubAPI:    strings.TrimRight(c.Publishing.GitHubAPI, "/"),
			GitHubToken:  t.GitHubToken,
			OperatorHTTP: defaultsClient(c),
			UserHTTP:     userClient(c, 2*time.Minute),
		}).Find
	}

	if !t.Rebuild || c.Offline { // A rebuild clones the repository that the publisher names.
		return nil
	}

	program, err := os.Executable()
	if err != nil {
		return err
	}

	to.Rebuilder = (&rebuild.Builder{
		Blobs:        h.Blobs,
		Dir:          dir,
		Command:      []string{program, RebuildStep},
		NPM:          t.NPM,
		GoProxy:      t.GoProxy,
		AllowPrivate: c.AllowPrivate,
	}).Rebuild

	return nil
}

// CheckProvenance looks for attestations of a version and rebuilds it now, as far as the settings ask for that.
func (h *Hub) CheckProvenance(ctx context.Context, s *notary.Service, server, version string) (*notary.Evidence, error) {
	dir, err := os.MkdirTemp("", "mcphub-rebuild-*") // A running hub uses the rebuild directory in its data directory.
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	if err := h.AddProvenance(&s.Config, dir); err != nil {
		return nil, err
	}

	v, err := h.Registry.Version(ctx, server, version)
	if err != nil {
		return nil, err
	}

	if err := errors.Join(s.Attest(ctx, v), s.Rebuild(ctx, v)); err != nil {
		return nil, err
	}

	return s.Evidence(ctx, v)
}

// openChanges starts the change history, which also lets policies check whether an upload violates semantic versioning.
func (h *Hub) openChanges(context.Context) error {
	h.Changes = &changelog.Service{Store: h.Store, Now: Now, Changed: h.Registry.Changed, WithTools: h.Registry.WithTools}
	h.Changes.AddJobs(h.Jobs)
	h.Registry.Publishing.AddVersionCheck(h.Notary.SemverCheck(h.Changes.Breaks))

	return nil
}
