package web

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/bundle"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/web/markdown"
	"github.com/mcphub/mcphub/internal/hub/web/pictures"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

const (
	iconWait     = 3 * time.Second // iconWait is how long a page waits for an icon before it shows a letter.
	pictureCache = "86400"         // pictureCache is in seconds.
)

// icon serves the icon of a server, or its letter while there is none.
func (s *ServerPages) icon(w http.ResponseWriter, r *http.Request) {
	ctx, stop := context.WithTimeout(r.Context(), iconWait)
	defer stop()

	srv, err := s.Registry.Server(ctx, view.ServerName(r))
	if err != nil {
		http.NotFound(w, r)
		return
	}

	if p, err := s.iconOf(ctx, srv); err == nil {
		sendPicture(w, r, p)
		return
	}

	h := w.Header()
	h.Set("Content-Type", svgType)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", view.CachingFor(r, "60"))

	_, _ = w.Write(ui.LetterSVG(srv)) // The browser is gone when this fails.
}

// iconOf returns the icon of a server from its bundle, or from the host that it names.
func (s *ServerPages) iconOf(ctx context.Context, srv *core.Server) (*pictures.Picture, error) {
	none := core.Errorf(core.NotFound, "the server has no icon")

	if !strings.HasPrefix(srv.Icon, "/") || s.Pictures == nil {
		if srv.Icon == "" || !s.Pictures.Remote() {
			return nil, none
		}

		return s.Pictures.Icon(ctx, srv.Icon)
	}

	version, err := s.Registry.VersionOf(ctx, srv, srv.Latest.Version)
	if err != nil {
		return nil, err
	}

	m, _, err := manifest.Parse(version.Manifest)
	if err != nil {
		return nil, err
	}

	for _, icon := range m.Icons {
		if name := path.Clean(icon.Src); manifest.IconFile(icon.Src) && version.Bundle != nil {
			return s.Pictures.LocalIcon(ctx, version.Bundle.Digest+" "+name, func(limit int64) ([]byte, error) {
				return s.fileInBundle(ctx, &serverView{Server: srv, Version: version}, name, limit)
			})
		}
	}

	return nil, none
}

func sendPicture(w http.ResponseWriter, r *http.Request, p *pictures.Picture) {
	h := w.Header()
	h.Set("Content-Type", p.Type)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Security-Policy", "default-src 'none'; sandbox")
	h.Set("Cache-Control", view.CachingFor(r, pictureCache))

	_, _ = w.Write(p.Body) // The browser is gone when this fails.
}

// readme renders the readme of a version. found, if not nil, is called with each picture that this hub serves and its ID.
func (s *ServerPages) readme(v *serverView, inBundle func(*url.URL) bool, found func(id, src string)) markdown.Page {
	return markdown.Render(v.Version.ShownReadme(), markdown.Options{
		Prefix: "readme-",
		Shift:  1,
		Link:   markdown.RepositoryLinks(v.repository()),
		Picture: func(src string) string {
			if !s.servable(v, inBundle, src) {
				return ""
			}

			sum := sha256.Sum256([]byte(src))
			id := hex.EncodeToString(sum[:10])

			if found != nil {
				found(id, src)
			}

			return s.Prefix + ui.VersionPath(v.Server.Name, v.Version.Version) + "/pictures/" + id
		},
	})
}

// servable reports whether this hub can serve a picture of a readme.
func (s *ServerPages) servable(v *serverView, inBundle func(*url.URL) bool, src string) bool {
	u, err := url.Parse(src)
	if err != nil || s.Pictures == nil || strings.EqualFold(path.Ext(u.Path), ".svg") {
		return false
	}

	if inBundle(u) {
		return true
	}

	return s.Pictures.Remote() && remotePicture(v, u) != ""
}

// bundled returns a function that reports whether an address in a readme names a file of the version's bundle.
func (s *ServerPages) bundled(ctx context.Context, v *core.Version) func(*url.URL) bool {
	list := sync.OnceValues(func() (map[string]registry.File, error) { return s.Registry.Bundles.Files(ctx, v) })

	return func(u *url.URL) bool {
		if v.Bundle == nil || u.Scheme != "" || u.Host != "" || u.Path == "" {
			return false
		}

		files, err := list()
		if err != nil {
			return true // The readme is cached for longer than most failures last.
		}

		_, found := files[bundlePath(u)]

		return found
	}
}

func bundlePath(u *url.URL) string { return strings.TrimPrefix(path.Join("/", u.Path), "/") }

// remotePicture returns where a picture of a readme is on another host, or "".
func remotePicture(v *serverView, u *url.URL) string {
	if u.Host != "" {
		if u.User != nil || (u.Scheme != "https" && u.Scheme != "") {
			return ""
		}

		u.Scheme = "https"
	}

	link := markdown.RepositoryLinks(v.repository())(u.String())
	if strings.HasPrefix(link, "https://github.com/") || strings.HasPrefix(link, "https://gitlab.com/") {
		link = strings.Replace(link, "/blob/", "/raw/", 1) // The original link leads to a page about the file.
	}

	if !strings.HasPrefix(link, "https://") {
		return ""
	}

	return link
}

// picture serves a picture that the readme of a version shows.
func (s *ServerPages) picture(w http.ResponseWriter, r *http.Request) {
	p, err := s.pictureOf(r)

	switch {
	case err == nil:
		sendPicture(w, r, p)
	case core.KindOf(err) == core.Forbidden && !errors.Is(err, context.Canceled):
		http.Error(w, "the picture is not available", http.StatusForbidden)
	default:
		http.NotFound(w, r)
	}
}

func (s *ServerPages) pictureOf(r *http.Request) (*pictures.Picture, error) {
	ctx := r.Context()

	srv, err := s.Registry.Server(ctx, view.ServerName(r))
	if err != nil {
		return nil, err
	}

	v := &serverView{Server: srv}
	if v.Version, err = s.Registry.VersionOf(ctx, srv, r.PathValue("version")); err != nil {
		return nil, err
	}

	if v.Manifest, _, err = manifest.Parse(v.Version.Manifest); err != nil {
		return nil, err
	}

	src := ""
	inBundle := s.bundled(ctx, v.Version)

	s.readme(v, inBundle, func(id, of string) {
		if id == r.PathValue("picture") {
			src = of
		}
	})

	u, err := url.Parse(src)
	if err != nil || src == "" {
		return nil, core.Errorf(core.NotFound, "the readme has no such picture")
	}

	if !inBundle(u) {
		return s.Pictures.Remotely(ctx, remotePicture(v, u))
	}

	name := bundlePath(u)

	return s.Pictures.Local(ctx, v.Version.Bundle.Digest+" "+name, func(limit int64) ([]byte, error) { return s.fileInBundle(ctx, v, name, limit) })
}

var errFound = errors.New("found")

// fileInBundle reads one file of the bundle of a version.
func (s *ServerPages) fileInBundle(ctx context.Context, v *serverView, name string, limit int64) ([]byte, error) {
	_, open, err := s.Registry.Bundles.Download(ctx, string(v.Server.Name), v.Version.Version)
	if err != nil {
		return nil, err
	}

	packed, err := open(0, -1)
	if err != nil {
		return nil, err
	}
	defer packed.Close()

	var b []byte

	_, err = bundle.Walk(packed, bundle.Limits{}, func(e bundle.Entry, content io.Reader) error {
		if e.Path != name || e.Size > limit {
			return nil
		}

		var read bytes.Buffer
		if _, err := read.ReadFrom(content); err != nil {
			return err
		}

		b = slices.Clip(read.Bytes())

		return errFound
	})
	if b != nil && (err == nil || errors.Is(err, errFound)) {
		return b, nil
	}

	return nil, errors.Join(err, core.Errorf(core.NotFound, "the bundle has no such picture"))
}
