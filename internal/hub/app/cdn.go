package app

import (
	"context"
	"net/url"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/purge"
	"github.com/mcphub/mcphub/internal/hub/platform/cdn"
)

// NewPurges returns the service that purges the caches in cdn-purge.
func (h *Hub) NewPurges(ctx context.Context) (*cdn.Purges, error) {
	c := h.Config
	p := &cdn.Purges{Store: h.Store, Now: Now, MaxLag: c.Edge.MaxLag, Release: c.Version + " " + c.Commit}
	client := OperatorClient(c, 10*time.Second)

	for _, address := range c.Edge.Purge {
		switch {
		case config.IsHTTP(address):
			p.Caches = append(p.Caches, purge.Varnish{URL: address, HTTP: client})
		case strings.HasPrefix(address, "cloudfront:"):
			distribution := &purge.CloudFront{Header: cdn.TagHeader, All: cdn.All, HTTP: client}
			if err := distribution.Open(ctx, address); err != nil {
				return nil, err
			}

			p.Caches = append(p.Caches, distribution)
		default:
			return nil, noBackend("cdn-purge", address, "cloudfront://DISTRIBUTION-ID or http://VARNISH:PORT")
		}
	}

	return p, nil
}

// openCDN starts the purges, and chooses where downloads come from.
func (h *Hub) openCDN(ctx context.Context) error {
	c := h.Config

	purges, err := h.NewPurges(ctx)
	if err != nil {
		return err
	}

	h.caching.Purged = len(purges.Caches) > 0
	if h.caching.Purged {
		purges.AddJobs(h.Jobs)
	}

	base, err := url.Parse(c.BaseURL)
	if err != nil {
		return err
	}

	h.redirects = cdn.Downloads{CDN: c.Edge.Downloads == "cdn", Prefix: c.Prefix, Host: base.Hostname()}
	if h.redirects.CDN && c.Accounts.RequireSignIn {
		h.redirects.CDN = false
		h.Log.InfoContext(ctx, "with require-sign-in, no file is public, so downloads come from the hub and not from the CDN")
	}

	if c.Edge.Downloads == "bucket" {
		h.redirects.Bucket = h.Blobs
	}

	return h.redirects.Check(ctx, c.BaseURL)
}
