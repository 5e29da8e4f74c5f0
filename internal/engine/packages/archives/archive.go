package archives

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/format/manifest/mcpb"
	"github.com/mcphub/mcphub/internal/lib/neterr"
	"github.com/mcphub/mcphub/internal/lib/redact"
	"github.com/mcphub/mcphub/internal/lib/stall"
)

const downloadTimeout = 30 * time.Minute

// NewClient returns the guarded client for archives, which uses the proxies of the environment. With private, it can
// access this machine and private networks.
func NewClient(userAgent string, private bool) *http.Client {
	return safehttp.NewClient(safehttp.Options{
		AllowPrivate: private,
		Timeout:      downloadTimeout,
		UserAgent:    userAgent,
		Proxy:        http.ProxyFromEnvironment,
	})
}

// Open requests a file from an offset. size is the size of the whole file, or 0 if unknown. It fails with Unavailable
// if the file cannot be downloaded or the server does not support the offset, with NotFound if it does not exist, and
// with Forbidden for addresses that the client must not access. Reading the body fails if no data arrives for a minute.
func Open(ctx context.Context, c *http.Client, url string, from int64) (body io.ReadCloser, size int64, err error) {
	if err := mcpb.CheckURL(url); err != nil {
		return nil, 0, err
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return nil, 0, core.Errorf(core.Invalid, "the address of the archive is invalid").WithCause(err)
	}

	req.Header.Set("Accept", "application/octet-stream, */*;q=0.5")
	req.Header.Set("Accept-Encoding", "identity") // Request the original bytes, to which the digest applies.

	if from > 0 {
		req.Header.Set("Range", fmt.Sprintf("bytes=%d-", from))
	}

	resp, err := stall.Do(c, req, stall.Limit)
	if err != nil {
		var refused *core.Error
		if errors.As(err, &refused) {
			return nil, 0, refused
		}

		if reason, hint := neterr.Proxy(err); reason != "" {
			return nil, 0, core.Errorf(core.Unavailable, "cannot download its archive: %s", reason).WithHint("%s", hint).WithCause(err)
		}

		return nil, 0, core.Errorf(core.Unavailable, "cannot download its archive: %v", err).
			WithHint("try again; if the problem persists, contact the publisher").WithCause(err)
	}

	if size, err = sizeOf(resp, from); err != nil {
		resp.Body.Close()
		return nil, 0, err
	}

	return resp.Body, size, nil
}

// sizeOf returns the size of the whole file if the response has the requested part.
func sizeOf(resp *http.Response, from int64) (int64, error) {
	at := redact.URL(resp.Request.URL)
	switch {
	case resp.StatusCode == http.StatusOK && from == 0:
		return max(resp.ContentLength, 0), nil
	case resp.StatusCode == http.StatusPartialContent && from > 0 && strings.HasPrefix(resp.Header.Get("Content-Range"), fmt.Sprintf("bytes %d-", from)):
		if resp.ContentLength < 0 {
			return 0, nil
		}

		return from + resp.ContentLength, nil
	case resp.StatusCode == http.StatusOK || resp.StatusCode == http.StatusPartialContent || resp.StatusCode == http.StatusRequestedRangeNotSatisfiable:
		return 0, core.Errorf(core.Unavailable, "%s cannot continue the download at byte %d", at, from)
	case resp.StatusCode == http.StatusNotFound || resp.StatusCode == http.StatusGone:
		return 0, core.Errorf(core.NotFound, "its archive %s does not exist (status %d)", at, resp.StatusCode).
			WithHint("contact the publisher, or use another version")
	default:
		return 0, core.Errorf(core.Unavailable, "%s responded with status %s", at, neterr.Describe(resp)).
			WithHint("try again; if the problem persists, contact the publisher")
	}
}
