package installcmd

import (
	"context"
	"io"
	"net/http"
	"runtime"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/lib/neterr"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
)

// releaseURL is set by the linker. The files of this release are published below it.
var releaseURL string

// releaseSource has the files of a release: a hub, or a website.
type releaseSource interface {
	McpmFile(ctx context.Context, name string) (io.ReadCloser, error)
	Base() string
}

// LinuxProgram returns a function that downloads and verifies mcpm for Linux, for containers on macOS and Windows. It uses the
// release of the user's hub, or else the address at which this release was published.
func LinuxProgram(a *app.App) func(context.Context) ([]byte, error) {
	return func(ctx context.Context) ([]byte, error) {
		s, err := a.Settings()
		if err != nil {
			return nil, err
		}

		var program []byte

		hub, err := a.ClientAt(s.Registry)
		if err == nil {
			program, err = linuxProgram(ctx, hub)
		}

		if err != nil && core.KindOf(err) != core.Integrity && releaseURL != "" && !a.Offline {
			return linuxProgram(ctx, website(releaseURL))
		}

		return program, err
	}
}

func linuxProgram(ctx context.Context, from releaseSource) ([]byte, error) {
	release, err := offered(ctx, from)
	if err != nil {
		return nil, err
	}

	file := release.Archive("linux", runtime.GOARCH)
	if file == nil {
		return nil, core.Errorf(core.NotFound, "%s has no mcpm for linux on %s", from.Base(), runtime.GOARCH)
	}

	text, err := fetch(ctx, from, *file)
	if err != nil {
		return nil, err
	}

	return unpack(file.Name, text)
}

// website is the address of a directory with the files of a release.
type website string

// Base implements source.
func (w website) Base() string { return string(w) }

// McpmFile implements source.
func (w website) McpmFile(ctx context.Context, name string) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, string(w)+"/"+name, nil)
	if err != nil {
		return nil, err
	}

	// The makers of this program chose the address, which may be in their company.
	res, err := safehttp.NewClient(safehttp.Options{AllowPrivate: true, Proxy: http.ProxyFromEnvironment, Timeout: 10 * time.Minute}).Do(req)
	if err != nil {
		return nil, core.Errorf(core.Unavailable, "cannot download %s: %v", req.URL, err).WithCause(err)
	}

	if res.StatusCode != http.StatusOK {
		defer res.Body.Close()
		return nil, core.Errorf(core.Unavailable, "cannot download %s: %s", req.URL, neterr.Describe(res))
	}

	return res.Body, nil
}
