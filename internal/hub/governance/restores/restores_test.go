package restores_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/governance/restores"
	"github.com/mcphub/mcphub/internal/hub/hubtest/company"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/storetest"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

var operator = core.System("test")

// hub is a company with a backup.
type hub struct {
	*company.Company

	t      *testing.T
	notary *notary.Service
	backup bytes.Buffer
}

func newHub(t *testing.T) *hub {
	h := &hub{Company: company.New(t), t: t}
	h.notary = h.notaryOn(h.Store)

	return h
}

func (h *hub) notaryOn(store *sqlstore.Store) *notary.Service {
	s, err := notary.New(h.t.Context(), notary.Config{Store: store, Registry: h.Registry, Log: h.Log, Now: h.Now})
	h.Must(err)

	return s
}

func (h *hub) backUp() {
	h.Must(h.Store.Dump(h.t.Context(), &h.backup))
	h.Pass(time.Hour)
}

// load returns a new database with the backup.
func (h *hub) load() (*restores.Service, *sqlstore.Store) {
	store := storetest.Open(h.t, h.Now)
	h.Must(store.Load(h.t.Context(), bytes.NewReader(h.backup.Bytes())))

	return &restores.Service{Store: store, Now: h.Now}, store
}

func (h *hub) record(s *restores.Service, replaced restores.Replaced) *restores.Review {
	review, err := s.Record(h.t.Context(), operator, time.Time{}, replaced)
	h.Must(err)

	return review
}

func (h *hub) deny(s *notary.Service, server string) *wire.Rules {
	rules, err := s.SetRules(h.t.Context(), operator, "", wire.RulesChange{Rules: []byte(`{"deniedServers":["` + server + `"]}`)})
	h.Must(err)

	return rules
}

// issued returns the rules as a machine gets them.
func (h *hub) issued(s *notary.Service, code proof.Code) *proof.Issued {
	envelope, err := s.IssueConfiguration(h.t.Context(), core.Actor{}, code)
	h.Must(err)

	root, _, err := s.Roots(h.t.Context())
	h.Must(err)

	issued, err := root.OpenConfiguration(envelope, code)
	h.Must(err)

	return issued
}

// works reports whether a database accepts a credential.
func (h *hub) works(store *sqlstore.Store, credential string) bool {
	accounts, err := auth.New(h.t.Context(), store, h.Now)
	h.Must(err)

	_, err = accounts.Actor(h.t.Context(), "Bearer "+credential, "")

	return err == nil
}

func actionsOf(r *restores.Review) string {
	var actions []string
	for _, e := range r.Decisions {
		actions = append(actions, e.Action)
	}

	return strings.Join(actions, " ")
}

func TestSignedRevisionsRiseAcrossRestores(t *testing.T) {
	t.Parallel()

	h := newHub(t)
	code := h.deny(h.notary, "npm:one").Code
	h.backUp()
	h.deny(h.notary, "npm:two")

	seen := h.issued(h.notary, code).Position()

	for range 2 { // The same backup is restored twice.
		s, store := h.load()
		h.record(s, nil)

		restored := h.notaryOn(store)

		issued := h.issued(restored, code)
		if issued.Position() <= seen || issued.Revision != 1 {
			t.Fatalf("a machine had %d, and gets revision %d as %d", seen, issued.Revision, issued.Position())
		}

		h.deny(restored, "npm:three")
		seen = h.issued(restored, code).Position()
		h.Pass(time.Second)
	}
}

func TestReplacedDatabaseGivesTheExactList(t *testing.T) {
	t.Parallel()

	h := newHub(t)
	h.deny(h.notary, "npm:one")
	h.backUp()

	h.SignIn("reader")
	h.Publish("owner", company.Server, "2.0.0")
	h.deny(h.notary, "npm:two")

	rules, err := h.notary.ReplaceCode(t.Context(), operator, "")
	h.Must(err)

	_, err = h.notary.Rotate(t.Context(), operator, notary.Rotation{Revoke: true})
	h.Must(err)

	s, store := h.load()

	if review := h.record(s, nil); review.Exact || len(review.Checklist()) < 10 {
		t.Errorf("without the replaced database, all kinds must be confirmed: %+v", review)
	}

	store.Close()

	s, store = h.load()
	review := h.record(s, h.Store)
	h.WantEqual("decisions", actionsOf(review), "configuration.changed")
	h.WantEqual("exact", review.Exact, true)

	restored, err := uptime.LastRestore(t.Context(), store)
	h.Must(err)
	h.WantEqual("the uptime knows the restore", restored.Equal(review.At), true)

	root, _, err := h.notaryOn(store).Roots(t.Context())
	h.Must(err)
	h.WantEqual("version of the trust root", root.Version, 2)
	h.WantEqual("revision for a machine with the later code", h.issued(h.notaryOn(store), rules.Code).Revision, int64(1))

	h.WantEqual("decisions after a second record", actionsOf(h.record(s, nil)), actionsOf(review))

	_, err = s.Record(t.Context(), operator, time.Time{}, newHub(t).Store)
	h.WantKind("the database of another hub", err, core.Invalid)
}

func TestEventsDoNotReuseLostPositions(t *testing.T) {
	t.Parallel()

	h := newHub(t)
	h.backUp()
	h.deny(h.notary, "npm:one")
	h.deny(h.notary, "npm:two")

	lost, err := h.Store.LastEvent(t.Context())
	h.Must(err)

	s, store := h.load()
	h.record(s, nil)
	h.Must(s.Confirm(t.Context(), operator))

	events, err := store.EventsAfter(t.Context(), lost, 10)
	h.Must(err)

	if len(events) != 3 || events[0].Action != core.ActionRestored || events[1].Action != restores.ActionAffected || events[2].Action != restores.ActionConfirmed {
		t.Errorf("after the lost events: %+v", events)
	}
}

func TestCredentialsAfterARestore(t *testing.T) {
	t.Parallel()

	h := newHub(t)
	ctx := t.Context()
	reader := h.Actor("reader")
	h.Must(h.Store.WriteRecords(ctx, core.Event{}, core.RecordChange{Record: core.Record{Table: "invitations", Key: "a@b.example", Data: []byte("{}")}}))

	_, key, err := h.Auth.Keys.Issue(ctx, operator, reader.AccountID, "old", []core.Scope{core.ScopeRead}, 0)
	h.Must(err)

	session := h.SignIn("reader")
	h.Must(h.Store.Dump(ctx, &h.backup))
	h.Pass(2 * time.Second)

	s, store := h.load()
	h.WantEqual("the session in the backup", h.works(store, session), true)
	h.record(s, nil)
	h.WantEqual("the session", h.works(store, session), false)
	h.WantEqual("the key", h.works(store, key), true)

	_, err = store.Record(ctx, "invitations", "invitation", "a@b.example")
	h.WantKind("the invitation", err, core.NotFound)

	h.WantKind("a reader confirms", s.Confirm(ctx, reader), core.Forbidden)
	h.Must(s.Confirm(ctx, operator))
	h.Pass(time.Second)

	accounts, err := auth.New(ctx, store, h.Now)
	h.Must(err)

	_, later, err := accounts.Keys.Issue(ctx, operator, reader.AccountID, "new", []core.Scope{core.ScopeRead}, 0)
	h.Must(err)

	h.Must(s.RevokeKeys(ctx, operator))
	h.WantEqual("the earlier key", h.works(store, key), false)
	h.WantEqual("the later key", h.works(store, later), true)
}

func TestMachineOutlastsARotatedCodeAndARestore(t *testing.T) {
	t.Parallel()

	h := newHub(t)
	code := h.deny(h.notary, "npm:one").Code
	own := proof.NewCode(code.Origin())
	h.backUp()

	_, err := h.notary.IssueToMachine(t.Context(), core.Actor{}, code, own)
	h.Must(err)

	_, err = h.notary.RotateCode(t.Context(), operator, "")
	h.Must(err)

	s, store := h.load()
	h.record(s, h.Store)

	_, err = h.notaryOn(store).IssueToMachine(t.Context(), core.Actor{}, code, own)
	h.Must(err)

	_, err = h.notaryOn(store).IssueConfiguration(t.Context(), core.Actor{}, code)
	h.WantKind("the replaced code", err, core.NotFound)
}
