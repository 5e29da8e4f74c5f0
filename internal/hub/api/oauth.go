package api

import (
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/gin-gonic/gin"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth/oauth"
)

const (
	maxOAuthBody = 16 << 10 // maxOAuthBody is in bytes.

	serverMetadataPath   = "/.well-known/oauth-authorization-server"
	resourceMetadataPath = "/.well-known/oauth-protected-resource"
)

// OAuth serves the endpoints and metadata of the hub's OAuth server.
type OAuth struct {
	OAuth   *oauth.Service
	BaseURL string
	Log     *slog.Logger
	Prefix  string
}

func (h *OAuth) routes(api *router) {
	api.plain.POST("/oauth/register", h.registerClient)
	api.plain.POST("/oauth/token", h.oauthForm(func(c *gin.Context, cred oauth.Credentials, form url.Values) (any, error) {
		return h.OAuth.Token(c.Request.Context(), cred, form, requestIDOf(c))
	}))
	api.plain.POST("/oauth/device", h.oauthForm(func(c *gin.Context, cred oauth.Credentials, form url.Values) (any, error) {
		return h.OAuth.StartDevice(c.Request.Context(), cred, form)
	}))
	api.plain.POST("/oauth/revoke", h.oauthForm(func(c *gin.Context, cred oauth.Credentials, form url.Values) (any, error) {
		return struct{}{}, h.OAuth.Revoke(c.Request.Context(), cred, form, requestIDOf(c))
	}))

	for path, document := range h.oauthDocuments() {
		api.plain.GET(path, func(c *gin.Context) { c.JSON(http.StatusOK, document(c.Request)) })
	}
}

// oauthDocuments returns the metadata documents by path. The RFCs put the hub's prefix after the well-known path, but a proxy may
// forward only paths that start with the prefix, so the documents are served in both places.
func (h *OAuth) oauthDocuments() map[string]func(*http.Request) any {
	issuer := func(*http.Request) any { return h.OAuth.Metadata() }
	whole := func(*http.Request) any { return h.OAuth.ResourceMetadata(h.BaseURL, core.ScopeRead, core.ScopePublish) }
	mcp := func(r *http.Request) any {
		return h.OAuth.ResourceMetadata(h.OAuth.MCP()+loginQuery(r), core.ScopeRead)
	}

	endpoint := func(r *http.Request) any { // It exists for every name, so that it reveals none.
		path := strings.TrimPrefix(r.URL.Path, resourceMetadataPath)
		return h.OAuth.ResourceMetadata(h.BaseURL+strings.TrimPrefix(path, h.Prefix), core.ScopeRead)
	}

	all := map[string]func(*http.Request) any{}

	for _, prefix := range []string{h.Prefix, ""} {
		all[serverMetadataPath+prefix] = issuer
		all[resourceMetadataPath+prefix] = whole
		all[resourceMetadataPath+prefix+"/mcp"] = mcp
		all[resourceMetadataPath+prefix+connectRoute] = endpoint
	}

	if h.Prefix != "" {
		all["/.well-known/openid-configuration"] = issuer // This is the only path below the prefix that MCP clients try.
	}

	return all
}

func (h *OAuth) registerClient(c *gin.Context) {
	var m oauth.Metadata
	if err := json.NewDecoder(http.MaxBytesReader(c.Writer, c.Request.Body, maxOAuthBody)).Decode(&m); err != nil {
		h.oauthError(c, core.Errorf(core.Malformed, "send the client's metadata as JSON of at most %d KiB", maxOAuthBody>>10).WithCause(oauth.InvalidMetadata))
		return
	}

	out, err := h.OAuth.Register(c.Request.Context(), m, requestIDOf(c))
	if err != nil {
		h.oauthError(c, err)
		return
	}

	c.Header("Cache-Control", "no-store")
	c.JSON(http.StatusCreated, out)
}

// oauthForm returns the handler of an endpoint that takes a form and the credentials of a client.
func (h *OAuth) oauthForm(answer func(*gin.Context, oauth.Credentials, url.Values) (any, error)) gin.HandlerFunc {
	return func(c *gin.Context) {
		r := c.Request
		r.Body = http.MaxBytesReader(c.Writer, r.Body, maxOAuthBody)

		if r.ParseForm() != nil || len(r.PostForm) == 0 {
			h.oauthError(c, core.Errorf(core.Malformed, "send application/x-www-form-urlencoded of at most %d KiB", maxOAuthBody>>10).WithCause(oauth.InvalidRequest))
			return
		}

		out, err := answer(c, clientCredentials(r), r.PostForm)
		if err != nil {
			h.oauthError(c, err)
			return
		}

		c.Header("Cache-Control", "no-store")
		c.JSON(http.StatusOK, out)
	}
}

// clientCredentials reads the client's ID and secret from the form, or else from HTTP Basic, where OAuth escapes them. It ignores
// Basic credentials for a different ID than the form's, because those are meant for a proxy.
func clientCredentials(r *http.Request) oauth.Credentials {
	inForm := oauth.Credentials{ID: r.PostForm.Get("client_id"), Secret: r.PostForm.Get("client_secret")}

	user, password, ok := r.BasicAuth()
	id, _ := url.QueryUnescape(user)         // An invalid ID becomes "", which is unknown.
	secret, _ := url.QueryUnescape(password) // An invalid secret becomes "", which is incorrect.

	forOtherName := inForm.ID != "" && inForm.ID != id
	if !ok || inForm.Secret != "" || forOtherName {
		return inForm
	}

	return oauth.Credentials{ID: id, Secret: secret}
}

// oauthError responds in the format of RFC 6749 section 5.2.
func (h *OAuth) oauthError(c *gin.Context, err error) {
	status := http.StatusBadRequest
	code := oauth.CodeOf(err)
	text := err.Error()
	e, _ := errors.AsType[*core.Error](err)

	switch {
	case code == oauth.InvalidClient:
		status = http.StatusUnauthorized

		if _, _, basic := c.Request.BasicAuth(); basic {
			c.Header("WWW-Authenticate", `Basic realm="mcphub"`)
		}
	case core.KindOf(err) == core.RateLimited:
		status = http.StatusTooManyRequests
		code = "temporarily_unavailable"

		c.Header("Retry-After", strconv.Itoa(seconds(e.RetryAfter)))
	case code == "":
		h.Log.Error("OAuth request failed", "request_id", requestIDOf(c), "error", err)

		status = http.StatusServiceUnavailable
		code = "temporarily_unavailable"
		text = "the hub is unavailable; try again later"
		e = nil
	}

	if e != nil && e.Hint != "" {
		text += "; " + e.Hint
	}

	c.Header("Cache-Control", "no-store")
	c.AbortWithStatusJSON(status, gin.H{"error": code, "error_description": strings.ReplaceAll(text, `"`, "'")})
}
