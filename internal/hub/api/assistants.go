package api

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"

	"github.com/gin-gonic/gin"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/api/tools"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/search"
)

// Assistants serves /mcp, the MCP server with which AI applications search the hub.
type Assistants struct {
	Registry *registry.Service
	Search   *search.Service
	Security *Security
	Log      *slog.Logger
	BaseURL  string
	Version  string
}

func (h *Assistants) routes(api *router) {
	server := tools.New(tools.Config{
		Registry: h.Registry,
		Search:   h.Search,
		Security: h.Security.scored,
		BaseURL:  h.BaseURL,
		Version:  h.Version,
		Log:      h.Log,
	})

	for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodDelete} {
		api.plain.Handle(method, "/mcp", h.authorizeMCP, gin.WrapH(rpcErrors(server)))
	}
}

// authorizeMCP implements MCP authorization. After it, actorOf returns the caller, who may be anonymous.
func (h *Assistants) authorizeMCP(c *gin.Context) {
	ctx := c.Request.Context()
	actor, err := actorOf(ctx)

	switch {
	case hasBearer(c.Request) && err == nil:
		return
	case hasBearer(c.Request):
		challenge(c, h.BaseURL, err, `error="invalid_token", `)
	case c.Request.URL.Query().Has("login"):
		challenge(c, h.BaseURL, core.Errorf(core.Unauthenticated, "this URL requires a sign-in").WithHint("to use the hub without an account: %s/mcp", h.BaseURL), "")
	case err != nil: // The credential is not a Bearer token and may be meant for a proxy, so continue anonymously.
		actor.Scopes = []core.Scope{core.ScopeRead}
		actor.RequestID = requestIDOf(c)
		c.Request = c.Request.WithContext(context.WithValue(context.WithValue(ctx, keyActorErr, nil), keyActor, actor))
	}
}

// challenge refuses a request to an MCP server of the hub, and tells the client where to sign in.
func challenge(c *gin.Context, baseURL string, err error, params string) {
	if core.KindOf(err) == core.Unauthenticated {
		metadata := baseURL + resourceMetadataPath + c.Request.URL.EscapedPath() + loginQuery(c.Request)
		c.Header("WWW-Authenticate", fmt.Sprintf(`Bearer %sresource_metadata=%q, scope="read"`, params, metadata))
	}

	sendProblem(c, err)
}

// loginQuery returns the query with which a URL of /mcp demands a sign-in, or "". Clients compare it with the metadata.
func loginQuery(r *http.Request) string {
	if q := r.URL.RawQuery; slices.Contains([]string{"login", "login=", "login=1", "login=true"}, q) {
		return "?" + q
	}

	return ""
}
