package probe

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"syscall"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/neterr"
)

// UnknownHost is the reason when a DNS server answers that a name does not exist.
const UnknownHost = "unknown host name"

var (
	asksToSignIn = lazyregexp.New(`(?i)unauthori[sz]ed|unauthenticated|authenticat|authorization|api[ _-]?key|(access|bearer|invalid|missing) token`)
	signInPage   = lazyregexp.New(`(?i)log[io]n|sign[_-]?in|auth|sso|saml`)
)

func down(cause, reason string) Result {
	return Result{State: core.HealthDown, Cause: cause, Reason: reason}
}

func notMCP(reason string) Result {
	return Result{State: core.HealthNotMCP, Cause: Protocol, Reason: reason}
}

func unknown(reason string) Result { return Result{State: core.HealthUnknown, Reason: reason} }

// classify explains a failed request. otherwise is nil during the handshake. Afterward, it is the result to return if the server
// itself reported an error.
func (a *attempt) classify(err error, otherwise *Result) Result {
	seen := a.seen.snapshot()

	last := seen.post
	if otherwise == nil && (last == exchange{} || seen.get.status == http.StatusUnauthorized) { // The older transport starts with a stream.
		last = seen.get
	}

	switch {
	case seen.exhausted:
		return notMCP("its answer to the handshake is too large")
	case errors.Is(err, context.DeadlineExceeded) && (otherwise != nil || last.err == nil):
		r := down(Timeout, "no answer within "+a.timeout.String())
		r.Silent = true

		return r
	case last.err != nil:
		return classifyConnection(last.err)
	}

	if r, ok := a.classifyRefusal(last); ok {
		return r
	}

	e, isRPC := errors.AsType[*jsonrpc.Error](err)

	switch {
	case isRPC && asksToSignIn.MatchString(strings.ReplaceAll(e.Message, a.host(), "")):
		return a.signIn()
	case a.NeedsCredential && last.kind != "text/html" && (last.status < 300 || last.status == http.StatusBadRequest):
		return a.signIn()
	case otherwise != nil:
		return *otherwise
	}

	return a.classifyHandshake(last, err)
}

// host returns the host as the bridge writes it into its own errors.
func (a *attempt) host() string {
	u, _ := url.Parse(a.URL) // The probe has used the URL.
	return u.Host
}

func (a *attempt) signIn() Result {
	if a.HasCredential {
		return Result{State: core.HealthSignIn, Reason: "it did not accept the publisher's credential for checks"}
	}

	return Result{State: core.HealthSignIn}
}

// classifyRefusal handles the statuses that mean the same at each step of a probe.
func (a *attempt) classifyRefusal(e exchange) (Result, bool) {
	s := e.status
	switch {
	case s == http.StatusProxyAuthRequired, s == http.StatusNetworkAuthenticationRequired:
		return unknown("the hub's network requires a sign-in"), true
	case s == http.StatusTooManyRequests:
		return unknown("it limits the hub's requests"), true
	case s == http.StatusUnavailableForLegalReasons, s == http.StatusForbidden && e.kind == "text/html" && !e.challenge && !a.NeedsCredential:
		return unknown("a firewall refuses the hub's probes"), true
	case s == http.StatusUnauthorized, s == http.StatusPaymentRequired, s == http.StatusForbidden, s/100 == 3 && signInPage.MatchString(e.location):
		r := a.signIn()
		if !e.challenge && !a.NeedsCredential && !a.HasCredential {
			r.Refusal = statusText(s)
		}

		return r, true
	case s == http.StatusRequestTimeout, s >= 500 && s != http.StatusNotImplemented:
		return down(HTTP, statusText(s)), true
	}

	return Result{}, false
}

// statusText returns the standard text for a status, and never the text that the server sent.
func statusText(status int) string {
	return strings.TrimSpace("HTTP " + strconv.Itoa(status) + " " + http.StatusText(status))
}

// classifyHandshake explains an answer that is no handshake.
func (a *attempt) classifyHandshake(e exchange, err error) Result {
	code := codeOf(err)
	switch {
	case e.status/100 == 3:
		return notMCP("it redirects to another address")
	case e.status >= 400:
		return notMCP("it answers the handshake with " + statusText(e.status))
	case e.kind == "text/html":
		return notMCP("it answers with a web page")
	case strings.Contains(err.Error(), "unsupported protocol version"):
		return notMCP("it uses an unknown version of MCP")
	case code != 0 && code != jsonrpc.CodeMethodNotFound && code != jsonrpc.CodeInvalidRequest && !strings.Contains(err.Error(), a.host()):
		return down(Protocol, "it answers the handshake with an error")
	case e.kind == "text/event-stream" && strings.Contains(err.Error(), "ended before the answer"):
		return down(Connection, "the connection was closed")
	}

	return notMCP("its answer is no MCP handshake")
}

// classifyConnection explains a request without a response.
func classifyConnection(err error) Result {
	if reason, _ := neterr.Certificate(err); reason != "" {
		return down(Certificate, reason)
	}

	err = &url.Error{Err: err} // Package neterr recognizes the refusals of a proxy in this form.
	reason, _ := neterr.Explain(err)
	byProxy, _ := neterr.Proxy(err)
	r := down(Connection, cmp.Or(reason, "the connection failed"))

	dns, isDNS := errors.AsType[*net.DNSError](err)
	op, isOp := errors.AsType[*net.OpError](err)

	switch {
	case errors.Is(err, safehttp.ErrPrivateAddress):
		return unknown("it has a private address, which this hub does not contact")
	case errors.Is(err, safehttp.ErrOffline), errors.Is(err, syscall.ENETUNREACH), errors.Is(err, syscall.EADDRNOTAVAIL):
		return unknown("the hub has no network that leads to it")
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.EPERM), errors.Is(err, syscall.EACCES):
		return unknown("the hub cannot open a connection")
	case strings.Contains(byProxy, "cannot reach this host"):
		r.Reason = "the hub's proxy cannot reach it"
		r.Silent = true
	case byProxy != "":
		return unknown("the hub's proxy is unavailable, or refuses the probe")
	case errors.As(err, new(tls.RecordHeaderError)), errors.Is(err, http.ErrSchemeMismatch):
		return notMCP(reason)
	case strings.Contains(err.Error(), "malformed HTTP"): // Package net/http has no type for this error.
		return notMCP("its answer is not HTTP")
	case isDNS && dns.IsNotFound:
		r.Cause = DNS
		r.Reason = UnknownHost
		r.Silent = true
	case isDNS:
		r.Cause = DNS
		r.Silent = true
	case isOp && op.Op == "remote error":
		r.Cause = Certificate
		r.Reason = "the TLS handshake failed"
	case reason == "timeout":
		r.Cause = Timeout
		r.Reason = "the connection timed out"
		r.Silent = true
	default:
		r.Silent = reason != "connection refused"
	}

	return r
}
