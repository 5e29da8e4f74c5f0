package api

import (
	"context"
	"net/http"
	"strings"

	"github.com/gin-gonic/gin"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
)

// withViewer limits each request to public servers until the caller is identified. Under an organization's registry URL, it serves
// the official API's read operations with that organization's servers.
func (s *server) withViewer(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		rest, ok := strings.CutPrefix(r.URL.Path, ownership.RegistryURLPrefix)
		if !ok || s.HealthOnly {
			next.ServeHTTP(w, r.WithContext(core.SeeingPublic(r.Context())))
			return
		}

		secret, path, _ := strings.Cut(rest, "/")

		access, err := s.Ownership.AccessOfURL(r.Context(), secret)
		if reads := onlyReads(r); err == nil &&
			(!reads || (!strings.HasPrefix(path, "v0.1/servers") && !strings.HasPrefix(path, "v0/servers"))) {
			err = core.Errorf(core.NotFound, "a registry URL only serves GET /v0.1/servers and the paths below it")
		}

		ctx := context.WithValue(core.WithViewer(r.Context(), access.Viewer), registryURLKey{}, registryURL{access, err})
		r = r.Clone(ctx)
		r.Header.Del("Authorization") // The header is meant for another registry.

		if err != nil { // Remove the secret from the path, so that it is never logged.
			r.URL.Path = ownership.RegistryURLPrefix + "-"
			r.URL.RawPath = ""
			next.ServeHTTP(w, r)

			return
		}

		http.StripPrefix(ownership.RegistryURLPrefix+secret, next).ServeHTTP(w, r)
	})
}

type registryURLKey struct{}

// registryURL describes the registry URL through which a request came.
type registryURL struct {
	ownership.URLAccess

	err error
}

// mayList reports whether a request may list servers.
func mayList(ctx context.Context) bool {
	u, ok := ctx.Value(registryURLKey{}).(registryURL)
	return !ok || u.Listing
}

// view lets a request see what its actor can, and refuses unknown registry URLs.
func (s *server) view(c *gin.Context) {
	ctx := c.Request.Context()

	if u, ok := ctx.Value(registryURLKey{}).(registryURL); ok && u.err != nil {
		sendProblem(c, u.err)
	} else if actor, ok := ctx.Value(keyActor).(core.Actor); ok {
		c.Request = c.Request.WithContext(core.WithViewer(ctx, actor.Viewer()))
	}
}
