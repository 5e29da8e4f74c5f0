package pypi

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"hash"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
)

func open(ctx context.Context, client *fetch.Client, list []Index, f *file, sum hash.Hash) (*fetch.Archive, error) {
	if path, ok := localPath(f.url); ok && f.local {
		return fetch.Open(path, sum)
	}

	return client.Download(ctx, fetch.Request{URL: f.url, Header: headerFor(list, f.url)}, sum, maxWheel)
}

// download downloads a file and verifies its digest on the way. The caller closes the archive.
func download(ctx context.Context, client *fetch.Client, list []Index, f *file) (*fetch.Archive, error) {
	sum := sha256.New()

	a, err := open(ctx, client, list, f, sum)
	if err != nil {
		return nil, err
	}

	if a.Size > maxWheel {
		err = core.Errorf(core.TooLarge, "%s is larger than %d GB", f.name, maxWheel>>30)
	} else if got := hex.EncodeToString(sum.Sum(nil)); got != f.sha256 {
		err = core.Errorf(core.Integrity, "%s has the digest sha256:%s, but the package index says sha256:%s", f.name, got, f.sha256).
			WithHint("try again; if it happens again, contact the publisher")
	}

	if err != nil {
		a.Close()
		return nil, err
	}

	return a, nil
}
