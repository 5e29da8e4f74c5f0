package app_test

import (
	"archive/zip"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/osv/osvtest"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

type advisoryMail []string

func (m *advisoryMail) Notify(_ context.Context, _ string, n core.Notice) { *m = append(*m, n.Subject) }
func (m *advisoryMail) Mail(context.Context, string, core.Notice)         {}

func (c *company) recallList() (list osv.RecallList, text string) {
	e, err := proof.ParseEnvelope(c.send("", "GET", "/api/v1/recalls", "").Body.Bytes(), osv.RecallListType)
	must(c.t, err)
	must(c.t, json.Unmarshal(e.Payload, &list))

	return list, string(e.Payload)
}

func TestAdvisoryReachesPagesDependentsAndMirrors(t *testing.T) {
	t.Parallel()

	c, mail := newCompany(t), &advisoryMail{}
	c.addZebra(core.Public)
	c.Registry.SetNotifier(mail)

	path := "/api/v1/servers/acme%2Fopen/advisories"

	must(t, c.Jobs.Drain(t.Context(), "advisories.notices"))

	var a struct{ ID string }

	must(t, json.Unmarshal(c.send(c.key, "POST", path, `{"summary":"Leaks <b>keys","severity":"high","affected":[">= 1.0.0, < 1.1.0"]}`).Body.Bytes(), &a))

	for _, published := range []bool{false, true} {
		for _, page := range []string{
			path, "/api/v1/advisories", "/security/advisories", "/security/advisories.atom", "/security/advisories/" + a.ID, "/security/advisories/" + a.ID + ".json",
		} {
			if body := c.send("", "GET", page, "").Body.String(); strings.Contains(body, "Leaks") != published {
				t.Errorf("%s, published %v: %.200s", page, published, body)
			}
		}

		c.send(c.key, "POST", path+"/"+a.ID+"/publish", "")
	}

	must(t, c.Jobs.Drain(t.Context(), "advisories.notices"))

	if !slices.Contains(*mail, "Security advisory for @acme/open") || !slices.Contains(*mail, "Dependency of @acme/zebra: Security advisory for @acme/open") {
		t.Error(*mail)
	}

	upstream, mirror := httptest.NewServer(c.Handler), &company{watched: newWatched(t)}
	defer upstream.Close()

	_, err := mirror.Mirror.Sync(t.Context(), core.System(""), &catalogs.Mirror{HTTP: upstream.Client()}, upstream.URL, false)
	must(t, err)
	_, err = mirror.Advisories.Sync(t.Context(), core.System(""), upstream.URL, "")
	must(t, err)

	if _, text := mirror.recallList(); !strings.Contains(text, a.ID) {
		t.Error("the mirror lacks it:", text)
	}

	c.send(c.key, "POST", path+"/"+a.ID+"/withdraw", `{"reason":"Wrong."}`)

	if _, text := c.recallList(); strings.Contains(text, a.ID) {
		t.Error("still listed:", text)
	}
}

func TestRecallOfPrivateServerIsSealed(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	c.addZebra(core.Private)

	v, err := c.Registry.Lifecycle.ChangeState(t.Context(), core.System(""), "acme/zebra", "1.0.0", registry.Change{To: core.Quarantined, Message: "Bites."})
	must(t, err)

	list, text := c.recallList()
	if len(list.Records) != 1 || strings.Contains(text, "zebra") || strings.Contains(text, "Bites") {
		t.Fatalf("want one record, without the name of the server and the summary; got %s", text)
	}

	if r, ok := osv.Unseal(v.ManifestDigest, list.Records[0]); !ok || r.Summary != "Bites." {
		t.Errorf("unsealed %+v (%t), want the summary Bites.", r, ok)
	}

	_, err = c.Registry.Lifecycle.ChangeState(t.Context(), core.System(""), "acme/zebra", "1.0.0", registry.Change{To: core.Published})
	must(t, err)

	if next, text := c.recallList(); len(next.Records) != 1 || next.Records[0].Ecosystem != osv.Lifted || next.Serial <= list.Serial {
		t.Errorf("want one lifted record, and a serial above %d; got %s", list.Serial, text)
	}
}

func TestOSVDownload(t *testing.T) {
	t.Parallel()

	entries := osvtest.Many(100, app.Now())

	osv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		z := zip.NewWriter(w)
		defer z.Close()

		for _, e := range entries {
			f, _ := z.Create(e.ID + ".json")
			_, _ = f.Write(core.JSON(e))
		}
	}))
	defer osv.Close()

	s := (&company{watched: newWatched(t, "--osv-url", osv.URL, "--osv-ecosystems=npm")}).Advisories

	for _, want := range []int{100, 0} {
		_, err := s.Download(t.Context(), core.System(""))
		must(t, err)

		if db, err := s.Database(t.Context()); err != nil || db.Records != want || db.DateOf("npm").IsZero() {
			t.Fatal(db, err)
		}

		entries = entries[:1] // The next export replaces this one, and its only entry is withdrawn.
		entries[0].Withdrawn = app.Now()
	}
}

func TestSourceOfAdvisories(t *testing.T) {
	t.Parallel()

	for args, want := range map[string]string{
		"":                                  config.OSVExports + " true",
		"--offline":                         " false",
		"--osv-url=off":                     " false",
		"--osv-url=":                        " false",
		"--offline --osv-url=http://a.test": "http://a.test false",
	} {
		c, err := config.Parse(strings.Fields(args)...)
		must(t, err)

		if address, isDefault := c.OSVSource(); fmt.Sprint(address, " ", isDefault) != want {
			t.Errorf("%s: %s, %v", args, address, isDefault)
		}
	}
}

// importOSV adds entries to the advisory database, and lets the hub react without scanning again.
func (g *guarded) importOSV(entries ...*osv.Entry) {
	g.t.Helper()

	path := filepath.Join(g.t.TempDir(), "entries.json")
	must(g.t, os.WriteFile(path, core.JSON(entries), 0o600))

	_, err := g.Advisories.Import(g.t.Context(), core.System(""), filepath.Dir(path))
	must(g.t, err)
	must(g.t, g.Jobs.Drain(g.t.Context(), "security"))
}

// usesLib makes scans list the package lib, with these findings.
func (g *guarded) usesLib(found ...findings.Finding) {
	g.finds(found...)

	var r findings.Report

	must(g.t, json.Unmarshal([]byte(g.Scans.Command[3]), &r))
	r.Packages = []findings.Package{{Ecosystem: osv.NPM, Name: "lib", Version: "1.0.0"}}
	g.Scans.Command[3] = string(core.JSON(r))
}

func TestScoreFollowsAdvisoriesWithoutAScan(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.usesLib()
	old, v := g.upload("1.0.0"), g.upload("1.1.0")

	scores := func() string {
		srv, err := g.Store.Server(t.Context(), v.ServerID)
		must(t, err)

		st, err := g.Scans.Status(t.Context(), old)
		must(t, err)

		return fmt.Sprint(srv.Security.Points, g.securityOf("tool").Score.Total, st.Score.Total)
	}

	before, entry := scores(), osvtest.Entry("MAL-1", osv.NPM, "lib", "", app.Now().Add(-time.Minute))

	g.importOSV(entry)

	if scores() != "0 0 0" {
		t.Errorf("with malware: %s", scores())
	}

	entry.Modified, entry.Withdrawn = app.Now(), app.Now()

	g.importOSV(entry)

	if scores() != before || before == "0 0 0" {
		t.Errorf("after the withdrawal: %s, want %s", scores(), before)
	}
}

func TestOutdatedAdvisoriesHoldOnlyWithAChosenSource(t *testing.T) {
	t.Parallel()

	for allow, want := range map[bool]core.State{true: core.Published, false: core.InReview} {
		g := newGuarded(t)
		g.Scans.Policy.AllowOutdated = allow
		g.importOSV(osvtest.Entry("GHSA-1", osv.NPM, "lib", "", app.Now().AddDate(0, -1, 0)))
		g.reports(func(r *findings.Result) {
			if r.Group == findings.Dependencies {
				r.Status, r.Reason = findings.NotRun, "outdated"
			}
		})
		g.wantState(g.upload("1.0.0"), want)
	}
}

func TestOneEmailForEachDecision(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	v := g.upload("1.0.0")

	mails := func(want string) {
		t.Helper()
		must(t, g.Jobs.Drain(t.Context(), "advisories.notices"))

		if got := g.mail.sent[g.people["maintainer"].ID]; len(got) != 1 || !strings.Contains(got[0].Text, want) {
			t.Errorf("want one email with %q: %v", want, got)
		}

		g.mailTo("maintainer")
	}

	must(t, g.Jobs.Drain(t.Context(), "advisories.notices"))
	g.mailTo("maintainer")
	g.finds(theft)
	g.ask("admin", "POST /api/v1/security/scan", `{"server": "@acme/tool"}`, http.StatusAccepted)
	g.settle()
	mails("was quarantined")
	g.decide("admin", v, "approve", http.StatusOK)
	mails("Because of approve")

	other := theft
	other.Tool = "other"
	g.finds(other)

	held := g.upload("1.1.0")

	mails("waits for a moderator")
	g.decide("admin", held, "request_changes", http.StatusOK)
	mails("Because of request_changes")
}

func TestOldSigstoreRootIsReported(t *testing.T) {
	t.Parallel()

	w, file := newWatched(t), filepath.Join(t.TempDir(), "root.json")
	w.Config.Trust.SigstoreRoot = file
	must(t, os.WriteFile(file, nil, 0o600))

	for _, days := range []int{30, 100} {
		must(t, os.Chtimes(file, time.Time{}, app.Now().AddDate(0, 0, -days)))
		must(t, w.WarnOfSigstoreRoot(t.Context()))

		if strings.Contains(w.Logged.String(), "gh attestation trusted-root") != (days == 100) {
			t.Errorf("after %d days: %s", days, &w.Logged)
		}
	}
}

func TestListOfRecallsIsCheapToAskForOften(t *testing.T) {
	t.Parallel()

	c := newCompany(t)

	if list, _ := c.recallList(); list.Interval != 600 {
		t.Errorf("machines ask every %d seconds", list.Interval)
	}

	for query, want := range map[string]string{"": "public, max-age=30", "?fresh=true": "private"} {
		if got := c.send("", "GET", "/api/v1/recalls"+query, "").Header().Get("Cache-Control"); !strings.HasPrefix(got, want) {
			t.Errorf("%q: got %q", query, got)
		}
	}
}
