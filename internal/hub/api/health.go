package api

import (
	"context"
	"log/slog"
	"maps"
	"net/http"
	"sync"
	"time"

	"github.com/gin-gonic/gin"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/selfcheck"
	"github.com/mcphub/mcphub/internal/hub/search"
)

// Health answers /healthz and /readyz.
type Health struct {
	Search     *search.Service
	Checks     map[string]core.Pinger              // Checks has the dependencies without which the hub is not ready, by name.
	Degraded   func() map[string]selfcheck.Problem // Degraded returns the parts that work only partly. It may be nil.
	BlobsUp    func() bool                         // BlobsUp reports whether bundles can be read. The hub is ready without them. It may be nil.
	Log        *slog.Logger
	ReplicaLag func() time.Duration // ReplicaLag is nil in the primary region.
	Stopping   func() bool          // Stopping makes /readyz fail before a shutdown. It may be nil.

	ready readiness
}

func (h *Health) routes(api *router) {
	api.plain.GET("/healthz", h.healthz)
	api.plain.GET("/readyz", h.readyz)
}

// healthz reports that the process responds.
func (h *Health) healthz(c *gin.Context) { c.JSON(http.StatusOK, gin.H{"status": "ok"}) }

// degraded returns partially working components. They do not make the hub unready, since it can still serve reads.
func (h *Health) degraded() map[string]selfcheck.Problem {
	out := map[string]selfcheck.Problem{}
	if h.Degraded != nil {
		maps.Copy(out, h.Degraded())
	}

	for engine, status := range h.Search.Degraded() {
		d := selfcheck.Problem{Behind: status.Behind}
		if since := status.Since.UTC().Truncate(time.Second); !status.Since.IsZero() {
			d.Since = &since
		}

		if status.Err != nil {
			d.Error = selfcheck.PublicReason(status.Err)
		}

		out[engine] = d
	}

	return out
}

// readyz returns 200 if the hub can answer reads. It lists failed parts with the reason, and degraded ones.
func (h *Health) readyz(c *gin.Context) {
	failed := h.failedParts(c.Request.Context())

	parts := map[string]string{}
	for name := range h.Checks {
		parts[name] = "ok"

		if failed[name] != "" {
			parts[name] = "down"
		}
	}

	if h.BlobsUp != nil {
		parts["blobs"] = "ok"

		if !h.BlobsUp() {
			parts["blobs"] = "down"
		}
	}

	if h.Stopping != nil && h.Stopping() {
		failed = map[string]string{"hub": "it is shutting down"}
	}

	status := http.StatusOK
	body := gin.H{"status": "ready", "parts": parts, "index_lag_events": maxIndexLag(h.Search)}
	if len(failed) > 0 {
		status = http.StatusServiceUnavailable
		body["status"] = "not ready"
		body["errors"] = failed
	}

	if h.ReplicaLag != nil {
		body["replica_lag_seconds"] = h.ReplicaLag().Round(time.Millisecond).Seconds()
	}

	if degraded := h.degraded(); len(degraded) > 0 {
		body["degraded"] = degraded
	}

	c.Header("Cache-Control", "no-store")
	c.JSON(status, body)
}

// readiness is the cached result of the checks.
type readiness struct {
	sync.Mutex
	at     time.Time
	failed map[string]string // failed has the reasons by part.
}

// failedParts checks all dependencies, at most four times a second, and returns the reasons of those that fail.
func (h *Health) failedParts(ctx context.Context) map[string]string {
	h.ready.Lock()
	defer h.ready.Unlock()

	if time.Since(h.ready.at) <= 250*time.Millisecond {
		return h.ready.failed
	}

	failed := map[string]string{}

	for name, check := range h.Checks {
		// The result is cached for other callers, so each check ignores this client's cancellation and gets its own timeout.
		limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*time.Second)
		err := check.Ping(limited)

		cancel()

		if err == nil {
			continue
		}

		failed[name] = selfcheck.PublicReason(err)
		if failed[name] != h.ready.failed[name] {
			h.Log.WarnContext(ctx, "health check failed", "part", name, "error", err)
		}
	}

	h.ready.failed = failed
	h.ready.at = time.Now()

	return failed
}

// maxIndexLag returns the largest number of events that a search engine has not indexed.
func maxIndexLag(find *search.Service) (most int64) {
	for _, lag := range find.Lag() {
		most = max(most, lag)
	}

	return most
}
