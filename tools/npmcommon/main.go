// Command npmcommon writes the list of the npm packages that many servers of the starter catalog need. mcpm requests
// their descriptions ahead of need. It asks the registry in the settings of npm.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"

	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
	"github.com/mcphub/mcphub/internal/engine/packages/npm"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

const (
	file    = "internal/engine/packages/npm/common.txt"
	atLeast = 5 // atLeast is the number of servers that must need a package.
)

func main() {
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "npmcommon:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	packages, err := catalogs.StarterPackages()
	if err != nil {
		return err
	}

	home, err := os.UserHomeDir()
	if err != nil {
		return err
	}

	dir, err := os.MkdirTemp("", "npmcommon-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	e := &npm.Engine{Fetch: &fetch.Client{HTTP: http.DefaultClient}, Config: npm.ReadConfig(os.Environ(), home, ""), Store: contentstore.Store{Dir: dir}}
	defer e.Close()

	var trees []map[string]json.RawMessage

	for _, p := range packages {
		if p.RegistryType != model.RegistryTypeNPM {
			continue
		}

		tree, err := e.Resolve(ctx, p.Identifier, p.Version)
		if err != nil {
			return fmt.Errorf("%s %s: %w", p.Identifier, p.Version, err)
		}

		trees = append(trees, tree)
	}

	text, err := npm.Common(trees, atLeast)
	if err != nil {
		return err
	}

	return os.WriteFile(file, []byte(text), 0o644)
}
