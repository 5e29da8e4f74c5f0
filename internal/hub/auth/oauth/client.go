package oauth

import (
	"context"
	"crypto/rand"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/lib/input"
)

// Limits of clients.
const (
	maxClientID  = 512 // maxClientID is in bytes.
	maxName      = 100 // maxName is in characters.
	maxRedirects = 10

	unusedClientTTL = 24 * time.Hour
	usedClientTTL   = 3 * auth.RefreshTTL
)

// Registration needs no account, so these rates and unusedClientTTL limit how much anyone can store.
var (
	networkRegistrations = core.Rate{Limit: 60, Window: time.Hour}
	allRegistrations     = core.Rate{Limit: 2000, Window: time.Hour}
)

// Metadata is the description that a client gives of itself (RFC 7591).
type Metadata struct {
	ID           string   `json:"client_id"`
	Name         string   `json:"client_name,omitempty"`
	RedirectURIs []string `json:"redirect_uris,omitempty"`
	GrantTypes   []string `json:"grant_types"`
	AuthMethod   string   `json:"token_endpoint_auth_method"`
}

// Client is an application that can ask users for access.
type Client struct {
	Metadata
	SecretHash string    `json:"secretHash,omitempty"`
	Fetched    time.Time `json:"fetched,omitzero"` // Fetched is when the metadata document was read.
}

// mcpm is the client that every hub knows.
var mcpm = Client{Metadata: Metadata{
	ID: "mcpm", Name: "mcpm", RedirectURIs: []string{"http://127.0.0.1/callback"}, GrantTypes: grantTypes, AuthMethod: "none",
}}

// BuiltIn reports whether the client is mcpm, which gets a session like that of a password.
func (c Client) BuiltIn() bool { return c.ID == mcpm.ID }

// Registration is the response to a registration.
type Registration struct {
	Metadata
	ResponseTypes []string `json:"response_types"`
	IssuedAt      int64    `json:"client_id_issued_at"`
	Secret        string   `json:"client_secret,omitempty"`
	SecretExpires int64    `json:"client_secret_expires_at"` // SecretExpires is 0, because the secret lasts as long as the client.
}

// Register creates a client. It is deleted after a day unless a user authorizes it.
func (s *Service) Register(ctx context.Context, m Metadata, requestID string) (*Registration, error) {
	if m.AuthMethod == "" {
		m.AuthMethod = "client_secret_basic" // This is the default of RFC 7591.
	}

	if err := m.check(); err != nil {
		return nil, err
	}

	if err := s.checkRate(ctx, "register "+core.ClientOf(ctx).Network, networkRegistrations, "registrations"); err != nil {
		return nil, err
	}

	if err := s.checkRate(ctx, "registrations", allRegistrations, "registrations"); err != nil {
		return nil, err
	}

	m.ID = core.NewID()
	out := &Registration{Metadata: m, ResponseTypes: []string{"code"}, IssuedAt: s.Now().Unix()}
	row := &core.Row[Client]{Key: m.ID, Value: Client{Metadata: m}, ExpiresAt: s.Now().Add(unusedClientTTL)}

	if m.AuthMethod != "none" {
		out.Secret = rand.Text() + rand.Text()
		row.Value.SecretHash = hash(out.Secret)
	}

	ev := core.Actor{RequestID: requestID}.Event(ActionRegistered, m.ID, m.Name)
	ev.After = core.JSON(m)

	return out, clientTable(s).Save(ctx, row, ev)
}

// check validates metadata, and drops grant types that the hub does not have.
func (m *Metadata) check() error {
	m.Name = strings.Join(strings.Fields(m.Name), " ")
	if m.Name == "" {
		m.Name = "Unnamed application"
	}

	if utf8.RuneCountInString(m.Name) > maxName || !input.IsVisibleLine(m.Name) {
		return refuse(InvalidMetadata, "client_name must have at most %d characters, and no invisible ones", maxName)
	}

	if !slices.Contains(authMethods, m.AuthMethod) {
		return refuse(InvalidMetadata, "token_endpoint_auth_method %.50q is not supported: use %s", m.AuthMethod, strings.Join(authMethods, ", "))
	}

	wanted := m.GrantTypes
	if len(wanted) == 0 {
		wanted = []string{grantCode}
	}

	m.GrantTypes = slices.DeleteFunc(slices.Clone(grantTypes), func(g string) bool { return g != grantRefresh && !slices.Contains(wanted, g) })
	if slices.Contains(wanted, grantAssertion) {
		m.GrantTypes = append(m.GrantTypes, grantAssertion)
	}

	if len(m.GrantTypes) == 1 {
		return refuse(InvalidMetadata, "grant_types must include %s or %s", grantCode, grantDevice)
	}

	if n := len(m.RedirectURIs); n > maxRedirects || (n == 0 && slices.Contains(m.GrantTypes, grantCode)) {
		return refuse(InvalidRedirect, "redirect_uris must have 1 to %d entries, not %d", maxRedirects, n)
	}

	for _, uri := range m.RedirectURIs {
		if err := checkRedirect(uri); err != nil {
			return err
		}
	}

	return nil
}

// client returns a client that starts an authorization. If its ID is a URL, that may be fetched.
func (s *Service) client(ctx context.Context, id string) (Client, error) {
	if strings.HasPrefix(id, "https://") {
		return s.document(ctx, id)
	}

	return s.knownClient(ctx, id)
}

func (s *Service) knownClient(ctx context.Context, id string) (Client, error) {
	if id == mcpm.ID {
		return mcpm, nil
	}

	unknown := refuse(InvalidClient, "the application %.100q is not registered, or its registration has expired", id).
		WithHint("remove this hub from the application and add it again")
	if !isPlainASCII(id, maxClientID) {
		return Client{}, unknown
	}

	row, err := clientTable(s).Get(ctx, id)
	if core.KindOf(err) == core.NotFound {
		return Client{}, unknown
	}

	if err != nil {
		return Client{}, err
	}

	return row.Value, nil
}

// Credentials identify the client of a request. Public clients have no secret.
type Credentials struct{ ID, Secret string }

func (c Client) authenticate(secret string) error {
	if c.SecretHash != "" && !matchesHash(c.SecretHash, secret) {
		return refuse(InvalidClient, "the client secret is missing or incorrect")
	}

	return nil
}

func (s *Service) authenticate(ctx context.Context, cred Credentials) (Client, error) {
	c, err := s.knownClient(ctx, cred.ID)
	if err != nil {
		return c, err
	}

	return c, c.authenticate(cred.Secret)
}

// extendClient extends the life of a client beyond that of the refresh token that it is about to get.
func (s *Service) extendClient(ctx context.Context, c Client) error {
	if c.BuiltIn() {
		return nil
	}

	row, err := clientTable(s).Get(ctx, c.ID)
	if err != nil {
		return err
	}

	if row.ExpiresAt.After(s.Now().Add(2 * auth.RefreshTTL)) {
		return nil
	}

	row.ExpiresAt = s.Now().Add(usedClientTTL)
	if err := clientTable(s).Save(ctx, row, core.Event{}); core.KindOf(err) != core.Conflict { // A conflict means that another request saved the client.
		return err
	}

	return nil
}

// isPlainASCII reports whether a text is printable ASCII without spaces, not empty, and no longer than the limit.
func isPlainASCII(text string, most int) bool {
	return text != "" && len(text) <= most && !strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' })
}
