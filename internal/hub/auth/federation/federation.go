// Package federation accepts proofs from outside the hub: identity tokens of CI jobs (trusted publishing), control of a
// domain or a GitHub account (namespaces and the logins of mcp-publisher), and signed reports of leaked keys.
package federation

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// Store is the part of the store that this package uses.
type Store interface {
	core.Accounts
	core.Namespaces
	core.Records
	core.Servers

	// OwnedOnlyBy reports whether a namespace belongs to an account, or to none if that is "". For "com.example.*", it reports
	// whether no other account owns a namespace below the domain.
	OwnedOnlyBy(ctx context.Context, target, accountID string) (bool, error)

	// HasOwnServers reports whether a server was published on this hub in a namespace.
	HasOwnServers(ctx context.Context, namespace string) (bool, error)
}

// Config configures a Service.
type Config struct {
	Store    Store
	Auth     *auth.Service
	Registry *registry.Service
	Now      func() time.Time
	BaseURL  string

	Issuers        []Issuer // Issuers can be used by all namespaces.
	GitHubAPI      string
	GitHubIssuer   string // GitHubIssuer issues the tokens of the Actions that belong to GitHubAPI.
	GitHubClientID string // GitHubClientID identifies the OAuth app for mcp-publisher. It may be empty.
	ScannerKeys    string // ScannerKeys is the URL of the keys that sign reports of leaks. If it is empty, reports are refused.
	OpenLogins     bool   // OpenLogins lets callers without an account publish to free namespaces that they prove to control.

	OperatorHTTP *http.Client // OperatorHTTP is for addresses that the operator chose.
	UserHTTP     *http.Client // UserHTTP is for addresses that users chose.
	LookupTXT    func(ctx context.Context, domain string) ([]string, error)

	// CheckAddress fails for a URL that UserHTTP would never call. It may be nil.
	CheckAddress func(ctx context.Context, url string) error
}

// Service checks proofs, and issues tokens for them.
type Service struct {
	Config
	verifiers verifiers
	scanners  scannerKeys
}

// New returns a Service. It contacts other hosts only when it checks a proof.
func New(c Config) *Service {
	c.OperatorHTTP = limitedClient(c.OperatorHTTP)
	c.UserHTTP = limitedClient(c.UserHTTP)
	s := &Service{Config: c}
	c.Auth.SetGuestCheck(s.guestInForce)

	return s
}

// Token is a short-lived credential.
type Token struct {
	Secret    string
	Expires   time.Time
	StageOnly bool
}

// useOnce fails with Unauthenticated if a proof, which is valid until a time, was used before.
func (s *Service) useOnce(ctx context.Context, until time.Time, proof ...string) error {
	const skew = 5 * time.Minute // skew is how far the clocks of several hubs may differ.

	used := core.Table[struct{}]{Store: s.Store, Kind: "used proof"}

	err := used.Save(ctx, &core.Row[struct{}]{Key: fingerprint(proof...), ExpiresAt: until.Add(skew)}, core.Event{})
	if core.KindOf(err) == core.Exists {
		return core.Errorf(core.Unauthenticated, "this identity token or signature was already used").WithHint("get a new one for each exchange")
	}

	return err
}

func fingerprint(parts ...string) string {
	sum := sha256.Sum256(core.JSON(parts))
	return hex.EncodeToString(sum[:])
}

// ownerOf returns the ID of the account that owns a namespace, or "".
func (s *Service) ownerOf(ctx context.Context, namespace string) (string, error) {
	n, err := s.Store.Namespace(ctx, strings.ToLower(namespace))
	if core.KindOf(err) == core.NotFound {
		return "", nil
	}

	if err != nil {
		return "", err
	}

	return n.AccountID, nil
}

// canStillManage reports whether an account can still publish to a namespace that it owns.
func (s *Service) canStillManage(ctx context.Context, accountID, namespace string) (bool, error) {
	a, err := s.Store.Account(ctx, accountID)
	if err == nil && !a.Disabled {
		err = s.Registry.Entitled(ctx, accountID, core.MayManage, namespace)
	}

	if kind := core.KindOf(err); kind == core.NotFound || kind == core.Forbidden {
		return false, nil
	}

	return err == nil && !a.Disabled, err
}

// namespacesWith returns the namespaces in which an actor has a permission, for all servers or for some.
func namespacesWith(actor core.Actor, p core.Permission) []string {
	var out []string

	for _, g := range actor.AllGrants() {
		if namespace, _, _ := strings.Cut(strings.ToLower(g.Target), "/"); actor.RolesAllow(p, g.Target) && !strings.HasSuffix(namespace, "*") {
			out = append(out, namespace)
		}
	}

	slices.Sort(out)

	return slices.Compact(out)
}

// Shown returns a namespace as people write it: "@acme" or "com.acme".
func Shown(namespace string) string {
	return strings.TrimSuffix(core.Name(namespace+"/x").String(), "/x")
}

// maxResponse is the maximum size of a response from another host, in bytes.
const maxResponse = 1 << 20

// limitedClient returns a client that limits the size of responses. It follows no redirects, because a response from another host would
// not prove control of the requested one.
func limitedClient(c *http.Client) *http.Client {
	return &http.Client{
		Transport:     boundedTransport{c.Transport},
		Timeout:       10 * time.Second,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

type boundedTransport struct{ next http.RoundTripper }

func (t boundedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := t.next.RoundTrip(r)
	if err == nil {
		resp.Body = http.MaxBytesReader(nil, resp.Body, maxResponse)
	}

	return resp, err
}

// getJSON decodes the response if its status is 200. It fails with Unavailable if there is none, or if it is no JSON.
func getJSON(ctx context.Context, c *http.Client, url, token string, out any) (status int, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, err
	}

	req.Header.Set("Accept", "application/json")

	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}

	resp, err := c.Do(req)
	if err == nil {
		defer resp.Body.Close()

		if resp.StatusCode == http.StatusOK {
			err = json.NewDecoder(resp.Body).Decode(out)
		}
	}

	if err != nil {
		return 0, core.Errorf(core.Unavailable, "cannot get an answer from %s", req.URL.Host).WithHint("try again later").WithCause(err)
	}

	return resp.StatusCode, nil
}
