package ownership

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// RegistryURLPrefix starts the path of the registry URLs of organizations. AI applications send no token to a registry, so
// the rest of the path is the credential.
const RegistryURLPrefix = "/r/"

// RegistryURL is the setting of an organization's registry URL.
type RegistryURL struct {
	Secret  string `json:"secret"`  // Secret is stored as it is, because members need to read it again, and it gives no write access.
	Listing bool   `json:"listing"` // Listing allows lists of servers, and not only requests for exact names.
}

// registryURLTable has the setting of each organization. The secrets of its members are derived from the secret in it.
// registrySecretTable maps the hash of a secret to "ORGANIZATION ACCOUNT", or to only the organization if all members share the
// secret.
func registryURLTable(s *Service) core.Table[RegistryURL] {
	return core.Table[RegistryURL]{Store: s.Store, Kind: "registry URL"}
}

func registrySecretTable(s *Service) core.Table[string] {
	return core.Table[string]{Store: s.Store, Kind: "registry secret"}
}

func hashOf(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}

// URLOf returns the address of a registry URL.
func (s *Service) URLOf(r RegistryURL) string { return s.BaseURL + RegistryURLPrefix + r.Secret }

// RegistryURL returns the registry URL of an organization to its members. It has no secret if there is none.
func (s *Service) RegistryURL(ctx context.Context, actor core.Actor, org string) (RegistryURL, error) {
	o, err := s.Organization(ctx, actor, core.MayRead, org)
	if err != nil {
		return RegistryURL{}, err
	}

	if !actor.InPerson() && !actor.May(core.MayManage, o.Name) { // The URL would keep working after the key or the application has lost its access.
		return RegistryURL{}, core.Errorf(core.Forbidden, "API keys and applications can't read the registry URL").WithHint("sign in to the site")
	}

	row, err := registryURLTable(s).Get(ctx, o.ID)
	if core.KindOf(err) == core.NotFound {
		return RegistryURL{}, nil
	}

	if err != nil {
		return RegistryURL{}, err
	}

	return s.personalURL(ctx, actor, row)
}

// sharedURL returns the record of a secret that all members of an organization know, or nil. Only earlier releases created them.
func (s *Service) sharedURL(ctx context.Context, orgID string) (*core.Row[string], error) {
	var shared *core.Row[string]

	row, err := registryURLTable(s).Get(ctx, orgID)
	if err == nil {
		shared, err = registrySecretTable(s).Get(ctx, hashOf(row.Value.Secret))
	}

	if core.KindOf(err) == core.NotFound {
		return nil, nil
	}

	return shared, err
}

// secretOf returns the secret of one person for an organization's URL. It depends on when they joined, so that a URL that has ended
// does not work again when they return.
func (s *Service) secretOf(ctx context.Context, row *core.Row[RegistryURL], accountID string) (string, error) {
	memberships, err := s.Store.MembershipsOf(ctx, accountID)

	mac := hmac.New(sha256.New, []byte(row.Value.Secret))
	mac.Write([]byte(accountID))

	for _, m := range memberships {
		if m.GroupID == row.Key {
			fmt.Fprint(mac, " ", m.Since.UnixMicro())
		}
	}

	return hex.EncodeToString(mac.Sum(nil)[:16]), err
}

// personalURL returns the actor's own URL, which ends with their access.
func (s *Service) personalURL(ctx context.Context, actor core.Actor, row *core.Row[RegistryURL]) (RegistryURL, error) {
	if shared, err := s.sharedURL(ctx, row.Key); shared != nil || err != nil {
		return row.Value, err
	}

	secret, err := s.secretOf(ctx, row, actor.AccountID)
	if err != nil {
		return RegistryURL{}, err
	}

	own := RegistryURL{Secret: secret, Listing: row.Value.Listing}

	_, err = registrySecretTable(s).Get(ctx, hashOf(own.Secret))
	if core.KindOf(err) == core.NotFound {
		err = registrySecretTable(s).Save(ctx, &core.Row[string]{
			Key:   hashOf(own.Secret),
			Owner: row.Key,
			Value: row.Key + " " + actor.AccountID,
		}, core.Event{})
	}

	if core.KindOf(err) == core.Exists {
		return own, nil
	}

	return own, err
}

// SetRegistryURL creates the registry URL of an organization, or changes it. With renew, the old URL stops working.
func (s *Service) SetRegistryURL(ctx context.Context, actor core.Actor, org string, listing, renew bool) (RegistryURL, error) {
	o, err := s.Organization(ctx, actor, core.MayManage, org)
	if err != nil {
		return RegistryURL{}, err
	}

	row, err := registryURLTable(s).Get(ctx, o.ID)
	if core.KindOf(err) == core.NotFound {
		row = &core.Row[RegistryURL]{Key: o.ID, Owner: o.ID}
		renew = true
		err = nil
	}

	if err != nil {
		return RegistryURL{}, err
	}

	ev := s.Registry.ChangeEvent(actor, "registry-url.updated", o.ID, o.Name, "listing", row.Value.Listing, listing)
	row.Value.Listing = listing

	var changes []core.RecordChange

	if renew {
		old, err := registrySecretTable(s).List(ctx, o.ID)
		if err != nil {
			return RegistryURL{}, err
		}

		for _, secret := range old {
			changes = append(changes, registrySecretTable(s).Deleting(secret))
		}

		ev.Action = "registry-url.renewed"
		row.Value.Secret = strings.ToLower(rand.Text())
	}

	if err := s.Store.WriteRecords(ctx, ev, append(changes, registryURLTable(s).Saving(row))...); err != nil {
		return RegistryURL{}, err
	}

	return s.personalURL(ctx, actor, row)
}

// URLAccess is what a registry URL gives.
type URLAccess struct {
	Viewer  core.Viewer
	Listing bool
	Holder  string // Holder is the account of a member's own URL, or "".
}

// AccessOfURL returns what the registry URL with a secret can see, and whether it may list it.
func (s *Service) AccessOfURL(ctx context.Context, secret string) (URLAccess, error) {
	unknown := core.Errorf(core.NotFound, "this registry URL does not exist, or has ended").WithHint("copy yours from the settings of your organization")

	org, err := registrySecretTable(s).Get(ctx, hashOf(secret))
	if core.KindOf(err) == core.NotFound {
		return URLAccess{}, unknown
	}

	if err != nil {
		return URLAccess{}, err
	}

	orgID, holder, personal := strings.Cut(org.Value, " ")

	row, err := registryURLTable(s).Get(ctx, orgID)
	if err != nil {
		return URLAccess{}, err
	}

	current := row.Value.Secret
	if personal {
		if current, err = s.secretOf(ctx, row, holder); err != nil {
			return URLAccess{}, err
		}
	}

	if current != secret {
		return URLAccess{}, unknown
	}

	access := URLAccess{Listing: row.Value.Listing, Holder: holder}

	access.Viewer.Namespaces, err = s.Store.NamespacesOf(ctx, orgID)
	if err != nil {
		return URLAccess{}, err
	}

	if !personal || s.People == nil {
		return access, nil
	}

	actor, err := s.People.ActorOf(ctx, holder)
	if err != nil && core.KindOf(err) != core.Unauthenticated {
		return URLAccess{}, err
	}

	access.Viewer.Namespaces = slices.DeleteFunc(access.Viewer.Namespaces, func(n string) bool { return !actor.May(core.MayRead, n) })
	if len(access.Viewer.Namespaces) > 0 {
		return access, nil
	}

	if err == nil && s.lacksFactor(ctx, orgID, holder) {
		return URLAccess{}, core.Errorf(core.NotFound, "this registry URL is paused, because its organization requires a second factor").
			WithHint("add one at %s/account/security", s.BaseURL)
	}

	return URLAccess{}, unknown
}

// lacksFactor reports whether the rules of an organization lock out an account. It only explains a refusal, so errors count as no.
func (s *Service) lacksFactor(ctx context.Context, orgID, accountID string) bool {
	rules, err := rulesTable(s).Get(ctx, orgID)
	if err != nil || !rules.Value.RequireFactor {
		return false
	}

	has, err := s.Auth.Policy.HasSecondFactor(ctx, accountID)

	return err == nil && !has
}
