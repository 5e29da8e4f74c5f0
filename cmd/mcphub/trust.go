package main

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/hub/api"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/mcphub/mcphub/internal/hub/security/notary/attest"
	"github.com/mcphub/mcphub/internal/hub/security/notary/rebuild"
	"github.com/mcphub/mcphub/internal/hub/security/notary/sigstore"
	"github.com/mcphub/mcphub/internal/hub/web"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/modelcontextprotocol/registry/pkg/model"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// rebuildStep is the command with which the hub starts itself in the sandbox of a rebuild.
const rebuildStep = "rebuild-step"

type trustSettings struct {
	Witnesses    []string `koanf:"witnesses"`
	SigstoreRoot string   `koanf:"sigstore-root"`
	Rebuild      bool     `koanf:"rebuild"`
	NPM          string   `koanf:"provenance-npm"`
	PyPI         string   `koanf:"provenance-pypi"`
	GoProxy      string   `koanf:"provenance-go-proxy"`
	GitHubToken  string   `koanf:"provenance-github-token" secret:"true"`
}

func addTrustFlags(f *pflag.FlagSet) {
	f.StringSlice("witnesses", nil, "witnesses that cosign the transparency log, as URL#KEY")
	f.String("sigstore-root", "", "file with a Sigstore trusted root; with it, scans look for attestations at GitHub, npm, PyPI, and container registries")
	f.Bool("rebuild", false, "build bundles from their source in a sandbox, and compare the files")
	f.String("provenance-npm", model.RegistryURLNPM, "npm registry for attestations and rebuilds")
	f.String("provenance-pypi", model.RegistryURLPyPI, "Python package index for attestations")
	f.String("provenance-go-proxy", "", "Go module proxies for rebuilds, as in GOPROXY (default none)")
	f.String("provenance-github-token", "", "token for GitHub's attestations, for a higher rate limit; better in MCPHUB_PROVENANCE_GITHUB_TOKEN")
}

func addTrustCommands(root, admin *cobra.Command) {
	root.AddCommand(newWitness(), &cobra.Command{Use: rebuildStep, Short: "Run a step of a rebuild", Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return rebuild.Step(cmd.Context(), cmd.InOrStdin(), cmd.OutOrStdout())
		}})
	admin.AddCommand(newAdminTrust(), newAdminPolicy())
}

func operatorClient() *http.Client {
	return safehttp.NewClient(safehttp.Options{AllowPrivate: true, Proxy: http.ProxyFromEnvironment, UserAgent: "mcphub/" + programVersion()})
}

func (p *hubProgram) openTrust(ctx context.Context, pages *web.Config, apis *api.Config) error {
	c := notary.Config{Store: p.store, Registry: p.registry, Log: p.log, Now: now, HTTP: operatorClient()}

	for _, text := range p.config.Trust.Witnesses {
		w, err := notary.ParseWitness(text)
		if err != nil {
			return err
		}

		c.Witnesses = append(c.Witnesses, w)
	}

	if err := p.config.addProvenance(&c, p.blobs, filepath.Join(p.config.Data, "rebuild")); err != nil {
		return err
	}

	service, err := notary.New(ctx, c)
	if err != nil {
		return err
	}

	p.registry.AddCondition(service.CheckUpload)
	p.signer, pages.Notary, apis.Notary = service, service, service
	p.tasks = append(p.tasks, service.Run)

	return nil
}

// addProvenance adds what looks for attestations and rebuilds bundles in dir, if the settings ask for them.
func (c *config) addProvenance(to *notary.Config, blobs core.Blobs, dir string) error {
	t := c.Trust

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
			Roots: roots, NPM: strings.TrimRight(t.NPM, "/"), PyPI: strings.TrimRight(t.PyPI, "/"), Now: now,
			GitHubAPI: strings.TrimRight(c.Publishing.GitHubAPI, "/"), GitHubToken: t.GitHubToken, OperatorHTTP: operatorClient(),
			UserHTTP: safehttp.NewClient(safehttp.Options{AllowPrivate: c.AllowPrivate, Timeout: 2 * time.Minute, UserAgent: "mcphub/" + programVersion()}),
		}).Find
	}

	if !t.Rebuild {
		return nil
	}

	program, err := os.Executable()
	if err != nil {
		return err
	}

	to.Rebuilder = (&rebuild.Builder{Blobs: blobs, Dir: dir, Command: []string{program, rebuildStep}, NPM: t.NPM, GoProxy: t.GoProxy, AllowPrivate: c.AllowPrivate}).Rebuild

	return nil
}
