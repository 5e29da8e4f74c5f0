// Package view has what all pages share: sessions, caching, errors, forms, paging, and the frames of the pages for accounts.
package view

import (
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/platform/limiter"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/runtime/callstats"
	"github.com/mcphub/mcphub/internal/hub/search"
	"github.com/mcphub/mcphub/internal/hub/web/static"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
)

// Config has the services that all pages use.
type Config struct {
	Registry   *registry.Service
	Search     *search.Service
	Auth       *auth.Service
	Usage      *callstats.Service
	Records    core.Records               // Records remembers sent and interrupted forms. It may be nil.
	Cache      core.Cache                 // Cache keeps rendered pages. It may be nil.
	Limiter    core.Limiter               // Limiter bounds guesses of passwords. It may be nil.
	Rendering  *limiter.Limiter           // Rendering bounds how many pages are rendered at once. It may be nil.
	Client     func(*http.Request) string // Client returns the address of the caller. If it is nil, the connection decides.
	UI         *ui.Site
	Navigation NavSource               // Navigation fills the menu of signed-in pages. It may be nil.
	Unread     func(*http.Request) int // Unread counts the notifications of a signed-in visitor. It is nil on a hub without them.
	Pages      http.Handler            // Pages serves all pages, so that a refused form can be shown on its own.
	BaseURL    string
	Prefix     string
	Log        *slog.Logger
	Now        func() time.Time
}

// Site turns the functions of pages into handlers.
type Site struct {
	Config
}

// NewSite returns a site with the default look, which the caller can change in UI.
func NewSite(c Config, version string) *Site {
	c.UI = &ui.Site{Prefix: c.Prefix, BaseURL: c.BaseURL, Version: version, Assets: static.Load(), Now: c.Now}
	return &Site{Config: c}
}

// A Feature is a group of pages with the services that they use.
type Feature interface {
	Routes(mux Router)
}

// Router is where pages are registered.
type Router interface {
	HandleFunc(pattern string, handler func(http.ResponseWriter, *http.Request))
}

// Frame starts the frame of a page. path is its canonical address, "" for pages that search engines leave out.
func (s *Site) Frame(r *http.Request, title, description, path string) *ui.Frame {
	f := &ui.Frame{
		Site:        s.UI,
		Title:       title,
		Description: OneLine(core.Plain(description), 200),
		Path:        path,
		Image:       "/card.png",
		Account:     Visitor(r).Name,
	}

	if s.Unread != nil && Visitor(r).InPerson() {
		f.Unread = sync.OnceValue(func() int { return s.Unread(r) })
	}

	return f
}
