package app

import (
	"context"
	"path/filepath"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/security/advisories"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// NewAdvisories returns the service for advisories. Without a signer, it cannot publish recalls.
func (h *Hub) NewAdvisories(signer core.Signer) (*advisories.Service, error) {
	c := h.Config
	a := h.Config.Advisories

	var isDefault bool

	a.OSVURL, isDefault = c.OSVSource()

	if err := checkAdvisorySettings(a); err != nil {
		return nil, err
	}

	return advisories.New(advisories.Config{
		Store:          h.Store,
		Blobs:          h.Blobs,
		Registry:       h.Registry,
		Signer:         signer,
		Log:            h.Log,
		Now:            Now,
		BaseURL:        c.BaseURL,
		Dir:            filepath.Join(c.Data, "advisories"),
		HTTP:           OperatorClient(c, 30*time.Minute),
		OSVURL:         a.OSVURL,
		DefaultOSV:     isDefault,
		Ecosystems:     a.Ecosystems,
		OSVInterval:    a.OSVInterval,
		Upstreams:      a.Upstreams,
		RecallInterval: a.RecallInterval,
	}), nil
}

func (h *Hub) openAdvisories(context.Context) (err error) {
	if h.Advisories, err = h.NewAdvisories(h.Notary); err != nil {
		return err
	}

	h.Advisories.AddJobs(h.Jobs)

	return nil
}

func checkAdvisorySettings(c config.Advisories) error {
	for _, text := range append([]string{c.OSVURL}, c.Upstreams...) {
		if text != "" && !config.IsHTTP(text) {
			return core.Errorf(core.Invalid, "osv-url and advisories-from take http or https URLs, not %q", redact.Address(text))
		}
	}

	switch {
	case c.OSVInterval < time.Minute:
		return core.Errorf(core.Invalid, "osv-interval: %s is too short", c.OSVInterval).WithHint("use at least 1m")
	case c.RecallInterval < 0 || c.RecallInterval > 24*time.Hour:
		return core.Errorf(core.Invalid, "recall-interval: %s is not between 0 and 24h", c.RecallInterval)
	}

	return nil
}
