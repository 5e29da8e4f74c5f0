package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/gin-gonic/gin"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/runtime/hosting"
	"github.com/mcphub/mcphub/internal/lib/human"
)

const (
	connectRoute = wire.ConnectPrefix + ":org/:endpoint"
	runnerPrefix = "/runner/"

	maxHostedMessage = 16 << 20
)

func endpointOf(c *gin.Context) core.Name {
	return core.Name(c.Param("org") + "/" + c.Param("endpoint"))
}

func bearerOf(c *gin.Context) string {
	return strings.TrimPrefix(c.GetHeader("Authorization"), "Bearer ")
}

// isHosted reports whether a member or a runner has sent a request about a hosted endpoint. Those have their own limits and log.
func (s *server) isHosted(c *gin.Context) bool {
	switch c.FullPath() {
	case connectRoute, hosted.PlanPath, hosted.TokenPath:
		return c.Request.Context().Value(keyActor) != nil
	case hosted.HeartbeatPath:
		return s.Hosting.CheckRunnerKey(bearerOf(c)) == nil
	}

	return false
}

func (h *Endpoints) connectRoutes(api *router) {
	for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodDelete} {
		api.plain.Handle(method, connectRoute, h.connect)
	}

	// The credentials are checked before a large body is read.
	ofRunner := func(c *gin.Context) { h.fail(c, h.Hosting.CheckRunnerKey(bearerOf(c))) }
	ofGateway := func(c *gin.Context) {
		_, err := h.Hosting.TicketActor(c.Request.Context(), bearerOf(c))
		h.fail(c, err)
	}

	api.plain.POST(hosted.HeartbeatPath, ofRunner, runnerHandler(h, h.Hosting.Heartbeat))
	api.plain.POST(hosted.TokenPath, ofGateway, runnerHandler(h, h.Hosting.Token))
	api.plain.POST(hosted.PlanPath, ofGateway, runnerHandler(h, func(ctx context.Context, ticket string, _ struct{}) (*hosted.Plan, error) {
		return h.Hosting.Plan(ctx, ticket)
	}))
}

func runnerHandler[In, Out any](h *Endpoints, handle func(ctx context.Context, credential string, in In) (Out, error)) gin.HandlerFunc {
	return func(c *gin.Context) {
		h.fail(c, hosted.Answer(c.Writer, c.Request, func(ctx context.Context, in In) (Out, error) { return handle(ctx, bearerOf(c), in) }))
	}
}

// fail does nothing without an error.
func (h *Endpoints) fail(c *gin.Context, err error) {
	if err != nil {
		h.logUnexpected(c, err)
		sendProblem(c, err)
	}
}

func (h *Endpoints) logUnexpected(c *gin.Context, err error) {
	if core.KindOf(err) == "" && c.Request.Context().Err() == nil {
		h.Log.Error("hosting failed", "request_id", requestIDOf(c), "error", err)
	}
}

// connect serves an endpoint over streamable HTTP. It takes no cookies, so other sites cannot use it for a visitor.
func (h *Endpoints) connect(c *gin.Context) {
	ctx, cancel := context.WithCancel(c.Request.Context())
	defer cancel()

	actor, err := actorOf(ctx)

	switch {
	case !hasBearer(c.Request) && strings.Contains(c.GetHeader("Accept"), "text/html"):
		c.Redirect(http.StatusSeeOther, h.Hosting.Settings.Hub+hosting.PathOf(endpointOf(c)))
		return
	case !hasBearer(c.Request):
		challenge(c, h.Hosting.Settings.Hub, core.Errorf(core.Unauthenticated, "this URL requires a sign-in"), "")
		return
	case err != nil:
		challenge(c, h.Hosting.Settings.Hub, err, `error="invalid_token", `)
		return
	}

	body, err := io.ReadAll(http.MaxBytesReader(c.Writer, c.Request.Body, maxHostedMessage))
	if err != nil {
		h.refuse(c, nil, core.Errorf(core.TooLarge, "the message is incomplete, or larger than %s", human.Bytes(maxHostedMessage)))
		return
	}

	if c.Request.Method == http.MethodGet || c.GetHeader("Mcp-Method") == "subscriptions/listen" {
		defer context.AfterFunc(h.Hosting.Streaming, cancel)()
	}

	resp, err := h.Hosting.Forward(ctx, actor, endpointOf(c), hosting.Request{Method: c.Request.Method, Header: c.Request.Header, Body: body})
	if err != nil {
		h.refuse(c, body, err)
		return
	}

	c.Header("Cache-Control", noStore)
	c.Header("X-Accel-Buffering", "no") // Otherwise nginx holds back a server's question.

	err = hosted.Relay(c.Writer, resp)
	if err != nil && ctx.Err() == nil && resp.Header.Get("Content-Type") == "text/event-stream" && len(body) > 0 { // The client would wait for the answer until its timeout.
		fmt.Fprintf(c.Writer, "\n\nevent: message\ndata: %s\n\n", errorFor(body, "your gateway ended; the request may have taken effect"))
	}
}

// refuse answers with an error of JSON-RPC, whose text applications show.
func (h *Endpoints) refuse(c *gin.Context, request []byte, err error) {
	h.logUnexpected(c, err)

	problem := wire.NewProblem(err, requestIDOf(c))
	if problem.Status == http.StatusNotFound { // In MCP, that status asks for a new session.
		problem.Status = http.StatusForbidden
	}

	if e, ok := errors.AsType[*core.Error](err); ok && e.RetryAfter > 0 {
		c.Header("Retry-After", strconv.Itoa(seconds(e.RetryAfter)))
	}

	c.Data(problem.Status, "application/json", errorFor(request, strings.TrimSuffix(problem.Detail+"; "+problem.Hint, "; ")))
}

func errorFor(request []byte, text string) []byte {
	id := json.RawMessage("null")
	if m, err := jsonrpc.Decode(request); err == nil && m.IsRequest() {
		id = m.ID
	}

	return jsonrpc.ErrorLine(id, jsonrpc.InternalError, text)
}
