package main

import (
	"context"
	"path/filepath"
	"runtime"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/hub/playground"
	"github.com/mcphub/mcphub/internal/hub/web/pictures"
)

// openPictures returns where pages get icons and readme images from.
func (p *hubProgram) openPictures() *pictures.Store {
	c := pictures.Config{Dir: filepath.Join(p.config.Data, "pictures")}
	if p.config.RemoteImages {
		c.Client = safehttp.NewClient(safehttp.Options{AllowPrivate: p.config.AllowPrivate, Timeout: pictures.FetchTime, UserAgent: "mcphub/" + programVersion()})
	}

	return pictures.New(c)
}

// openPlayground makes what visitors try tools with; nil when it is off. A machine that cannot confine servers has remote ones
// only, and the log says so.
func (p *hubProgram) openPlayground(ctx context.Context, blobs core.Blobs) (*playground.Service, error) {
	c := p.config
	if c.Playground == "off" || c.Role == "worker" {
		return nil, nil
	}

	s, err := playground.New(playground.Config{
		Blobs: blobs, Dir: filepath.Join(c.Data, "playground"), Version: programVersion(), AtOnce: runtime.GOMAXPROCS(0),
		HTTP: safehttp.NewClient(safehttp.Options{AllowPrivate: c.AllowPrivate, Timeout: playground.CallTime}),
	})
	if err != nil {
		return nil, err
	}

	if err := playground.Check(); err != nil {
		p.log.WarnContext(ctx, "the playground can't run servers published as bundles on this machine", "error", err)
	}

	return s, nil
}
