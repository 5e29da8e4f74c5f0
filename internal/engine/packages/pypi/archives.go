package pypi

import (
	"context"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
)

// packed is the start of the IDs of unpacked wheels in the store. Count it up if package wheel unpacks them differently.
const packed = "wheel2-"

// start begins to download a wheel and to unpack it into the store.
func (e *Engine) start(ctx context.Context, f *file) {
	e.begin().archives.Start(ctx, f.sha256, func(ctx context.Context) (*contentstore.Pack, error) { return e.load(ctx, f) })
}

// get returns the files of a wheel.
func (e *Engine) get(ctx context.Context, f *file) (*contentstore.Pack, error) {
	return e.begin().archives.Get(ctx, f.sha256, func(ctx context.Context) (*contentstore.Pack, error) { return e.load(ctx, f) })
}

func (e *Engine) load(ctx context.Context, f *file) (*contentstore.Pack, error) {
	id := packed + f.sha256
	if p := e.Store.Pack(id); p != nil {
		return p, nil
	}

	w, err := download(ctx, e.Fetch, e.Indexes, f)
	if err != nil {
		return nil, err
	}
	defer w.Close()

	return e.Store.Unpack(id, func(to *contentstore.Packer) error { return about(f, f.unpack(w, to)) })
}

// about adds the name of a wheel to an error about it.
func about(f *file, err error) error {
	known, ok := err.(*core.Error) //nolint:errorlint // only errors of package wheel
	if !ok || strings.Contains(known.Message, f.name) {
		return err
	}

	changed := *known
	changed.Message = f.name + ": " + known.Message

	return &changed
}
