package app

import (
	"archive/zip"
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/osv/osvtest"
	"github.com/mcphub/mcphub/internal/format/proof"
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
	c := newCompany(t)
	c.addZebra(core.Private)

	v, err := c.Registry.ChangeState(t.Context(), core.System(""), "acme/zebra", "1.0.0", registry.Change{To: core.Quarantined, Message: "Bites."})
	must(t, err)

	list, text := c.recallList()
	if len(list.Records) != 1 || strings.Contains(text, "zebra") || strings.Contains(text, "Bites") {
		t.Fatal(text)
	}

	if r, ok := osv.Unseal(v.ManifestDigest, list.Records[0]); !ok || r.Summary != "Bites." {
		t.Error(r)
	}

	_, err = c.Registry.ChangeState(t.Context(), core.System(""), "acme/zebra", "1.0.0", registry.Change{To: core.Published})
	must(t, err)

	if next, text := c.recallList(); len(next.Records) != 1 || next.Records[0].Ecosystem != osv.Lifted || next.Serial <= list.Serial {
		t.Error(text)
	}
}

func TestOSVDownload(t *testing.T) {
	entries := osvtest.Many(100, Now())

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

	for _, want := range []int{100, 99} {
		_, err := s.Download(t.Context(), core.System(""))
		must(t, err)

		if db, err := s.Database(t.Context()); err != nil || db.Records != want || db.DateOf("npm").IsZero() {
			t.Fatal(db, err)
		}

		entries = entries[:1]
		entries[0].Withdrawn = Now()
	}
}
