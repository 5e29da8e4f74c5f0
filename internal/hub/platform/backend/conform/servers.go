package conform

import (
	"fmt"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

func servers(t *testing.T, open func(t *testing.T) Backend) {
	each(t, open, "Server finds by UUID and by stored name", func(f *fixture) {
		s := server("acme/Data-Base")
		f.ok(f.Save(f.ctx, s, event("")))

		for _, ref := range []string{s.ID, "acme/Data-Base"} {
			got, err := f.Server(f.ctx, ref)
			f.ok(err)
			equal(f, ref, got.ID, s.ID)
		}
	})
	each(t, open, "Server finds by claim: another case, other separators", func(f *fixture) {
		s := server("acme/data-base")
		f.ok(f.Save(f.ctx, s, event("")))

		for _, ref := range []string{"acme/database", "Acme/Data_Base", "acme/d.a.t.a-base"} {
			got, err := f.Server(f.ctx, ref)
			f.ok(err)
			equal(f, ref, got.Name, s.Name)
		}
	})
	each(t, open, "Server: the stored spelling comes before the claim", func(f *fixture) {
		a := imported(f, "io.github.x/my-tool", "1.0.0")
		b := imported(f, "io.github.x/my_tool", "1.0.0")
		for _, s := range []*core.Server{a, b} {
			got, err := f.Server(f.ctx, string(s.Name))
			f.ok(err)
			equal(f, "name", got.Name, s.Name)
		}

		got, err := f.Server(f.ctx, "io.github.x/mytool")
		f.ok(err)
		equal(f, "the first holds the claim", got.Name, a.Name)
	})
	each(t, open, "Server: NotFound when there is none", func(f *fixture) {
		for _, ref := range []string{"acme/none", id(), "", "no slash", "a/b/c", "' OR 1=1 --"} {
			_, err := f.Server(f.ctx, ref)
			f.kind(err, core.NotFound)
		}
	})
	each(t, open, "text that no database stores is not found, and not stored", func(f *fixture) {
		for _, text := range []string{"\x00", "a/b\x00", "\xff\xfe"} {
			_, err := f.Server(f.ctx, text)
			f.kind(err, core.NotFound)
			_, err = f.Account(f.ctx, text)
			f.kind(err, core.NotFound)
			_, err = f.Version(f.ctx, id(), text, false)
			f.kind(err, core.NotFound)
			equal(f, "page", f.catalog(core.CatalogQuery{Limit: 1, Search: text}), nil)
			equal(f, "list", len(f.pages(core.ServerQuery{Limit: 1, Sort: core.SortName, Keyword: text, License: text})), 0)
			counts, err := f.CountCapabilities(f.ctx, core.CapabilityQuery{Limit: 1, Prefix: text})
			f.ok(err)
			equal(f, "capabilities", len(counts), 0)
		}

		s := server("acme/db")
		s.Description = "zero \x00 byte"
		f.kind(f.Save(f.ctx, s, event("")), core.Invalid)
		f.kind(f.Submit(f.ctx, core.Submission{
			Server:  s,
			Version: version(s, "1.0.0"),
			Event:   event(""),
			Job:     core.Job{Kind: "x"},
		}), core.Invalid)
	})
	serverSaves(t, open)
	serverTags(t, open)
	serverFacts(t, open)
	serverCounts(t, open)
}

func serverSaves(t *testing.T, open func(t *testing.T) Backend) {
	each(t, open, "Save creates the server with everything in it", func(f *fixture) {
		s := fullServer()
		f.ok(f.Save(f.ctx, s, event("")))
		equal(f, "server", f.stored(s), s)
	})
	each(t, open, "Save updates the display facts of the one with its ID", func(f *fixture) {
		s := fullServer()
		f.ok(f.Save(f.ctx, s, event("")))
		before := s.UpdatedAt
		s.Title = "Other"
		s.Keywords = nil
		s.Score = 7
		s.License = "MIT"
		f.ok(f.Save(f.ctx, s, event("")))
		equal(f, "server", f.stored(s), s)

		if !s.UpdatedAt.After(before) {
			f.Fatalf("UpdatedAt did not grow: %s, %s", before, s.UpdatedAt)
		}
	})
	each(t, open, "Save appends ev", func(f *fixture) {
		s := server("acme/db")
		f.ok(f.Save(f.ctx, s, event(core.ActionServerCreated)))

		evs := f.all()
		if len(evs) != 1 || evs[0].Action != core.ActionServerCreated || evs[0].Subject != s.ID || evs[0].ActorName != "ada" {
			f.Fatalf("events: %+v", evs)
		}
	})
	each(t, open, "Save: Exists when another server has the same claim", func(f *fixture) {
		f.ok(f.Save(f.ctx, server("acme/data-base"), event("")))
		f.kind(f.Save(f.ctx, server("acme/Data_Base"), event("")), core.Exists)
		equal(f, "events", len(f.all()), 1)
	})
	each(t, open, "Save: one of many wins a claim", func(f *fixture) {
		got := Together(10, func(int) error { return f.Save(f.ctx, server("acme/db"), event("")) })
		equal(f, "results", got, map[core.Kind]int{"": 1, core.Exists: 9})
	})
	each(t, open, "As many records are read at once as the ports promise", func(f *fixture) {
		s := server("acme/db")
		v := f.publish(s, "1.0.0")

		for _, n := range []int{99, 100} {
			servers := make([]string, n)
			versions := make([]string, n)
			for i := range n {
				servers[i] = id()
				versions[i] = id()
			}

			servers[n-1] = s.ID
			versions[n-1] = v.ID

			found, err := f.ServersByID(f.ctx, servers)
			f.ok(err)
			texts, err := f.Texts(f.ctx, versions, 10)
			f.ok(err)
			whole, err := f.VersionsByID(f.ctx, versions)
			f.ok(err)
			owners, err := f.Owners(f.ctx, versions)
			f.ok(err)
			equal(f, fmt.Sprint("found among ", n), []int{len(found), len(texts), len(whole), len(owners)}, []int{1, 1, 1, 1})
		}
	})
	each(t, open, "ServersByID leaves unknown ones out", func(f *fixture) {
		a := server("acme/aa")
		b := server("acme/bb")
		f.ok(f.Save(f.ctx, a, event("")))
		f.ok(f.Save(f.ctx, b, event("")))
		got, err := f.ServersByID(f.ctx, []string{a.ID, id(), b.ID, a.ID})
		f.ok(err)
		equal(f, "servers", len(got), 2)
		got, err = f.ServersByID(f.ctx, nil)
		f.ok(err)
		equal(f, "no IDs", len(got), 0)
	})
}

func serverFacts(t *testing.T, open func(t *testing.T) Backend) {
	each(t, open, "InRepositories finds all servers of repositories, however they are spelled", func(f *fixture) {
		a := server("acme/aa")
		b := server("acme/bb")
		c := server("acme/cc")
		d := server("acme/dd")
		a.Repository = "https://github.com/acme/x"
		b.Repository = "https://github.com/Acme/X"
		c.Repository = "https://github.com/acme/y"
		d.Repository = ""

		for _, s := range []*core.Server{b, a, c, d} {
			f.ok(f.Save(f.ctx, s, event("")))
		}

		got, err := f.InRepositories(f.ctx, []string{core.RepositoryKey(b.Repository), "https://github.com/acme/none"})
		f.ok(err)
		equal(f, "servers", names(got), []string{"@acme/aa", "@acme/bb"})
		got, err = f.InRepositories(f.ctx, nil)
		f.ok(err)
		equal(f, "no repositories", len(got), 0)
		_, err = f.InRepositories(f.ctx, make([]string, 101))
		f.kind(err, core.Invalid)
	})
	each(t, open, "SetHealth changes all or nothing", func(f *fixture) {
		a := server("acme/aa")
		note := core.RecordChange{Record: core.Record{Kind: "note", Key: "a", Data: []byte("1")}}
		f.ok(f.Save(f.ctx, a, event("")))
		f.ok(f.SetHealth(f.ctx, a.ID, core.HealthDown, core.Event{Action: core.ActionServerDown, Subject: a.ID}, note))
		f.kind(f.SetHealth(f.ctx, a.ID, core.HealthUp, core.Event{Action: core.ActionServerRecovered, Subject: a.ID}, note), core.Exists)
		f.ok(f.Save(f.ctx, a, event("")))
		equal(f, "health", f.stored(a).Health, core.HealthDown)
		before := f.stored(a).UpdatedAt
		f.ok(f.SetHealth(f.ctx, a.ID, core.HealthUp, core.Event{}))
		equal(f, "time of the update", f.stored(a).UpdatedAt, before)
	})
	each(t, open, "SetCapabilities counts only for the latest version", func(f *fixture) {
		a := server("acme/aa")
		list := []core.Capability{{Type: core.Tool, Name: "find"}, {Type: core.Prompt, Name: "ask"}}

		f.ok(f.Save(f.ctx, a, event("")))
		f.ok(f.SetCapabilities(f.ctx, a.ID, "", list, core.Event{}))
		f.ok(f.SetCapabilities(f.ctx, a.ID, "another version", nil, core.Event{}))
		equal(f, "numbers", []int{f.stored(a).Latest.Tools, f.stored(a).Latest.Prompts}, []int{1, 1})
	})
	each(t, open, "summary and reception stay when the server is saved", func(f *fixture) {
		a := server("acme/aa")
		sum := core.Summary{Tokens: 40, ReleasedAt: time.Unix(1e9, 0).UTC(), Archived: true}
		reception := core.Reception{Stars: 3, Ratings: 2, Average: 4.35}

		f.ok(f.Save(f.ctx, a, event("")))
		f.ok(f.SetSummary(f.ctx, a.ID, "", sum, core.Event{}))
		f.ok(f.SetSummary(f.ctx, a.ID, "another version", core.Summary{}, core.Event{}))
		f.ok(f.SetReception(f.ctx, a.ID, reception, core.Event{}))
		f.ok(f.Save(f.ctx, a, event("")))
		equal(f, "summary", f.stored(a).Summary, sum)
		equal(f, "reception", f.stored(a).Reception, reception)
	})
}

func serverTags(t *testing.T, open func(t *testing.T) Backend) {
	each(t, open, "SetTags replaces the dist-tags and appends ev", func(f *fixture) {
		s := server("acme/db")
		f.publish(s, "1.0.0")
		f.publish(s, "2.0.0-beta.1")
		before := f.stored(s).UpdatedAt
		f.ok(f.SetTags(f.ctx, s.ID, map[string]string{"beta": "2.0.0-beta.1", "old": "1.0.0"}, event("")))
		f.ok(f.SetTags(f.ctx, s.ID, map[string]string{"next": "2.0.0-beta.1"}, event("server.tagged")))
		got := f.stored(s)
		equal(f, "tags", got.DistTags, map[string]string{"next": "2.0.0-beta.1"})

		if !got.UpdatedAt.After(before) {
			f.Fatal("UpdatedAt did not grow")
		}

		evs := f.all()
		equal(f, "last event", evs[len(evs)-1].Action, "server.tagged")
	})
	each(t, open, "SetTags: NotFound when a version is not a visible one of the server", func(f *fixture) {
		s := server("acme/db")
		f.publish(s, "1.0.0")
		f.submit(s, version(s, "1.1.0"))

		n := len(f.all())
		for _, v := range []string{"1.1.0", "9.9.9"} {
			f.kind(f.SetTags(f.ctx, s.ID, map[string]string{"ok": "1.0.0", "x": v}, event("")), core.NotFound)
		}

		f.kind(f.SetTags(f.ctx, id(), nil, event("")), core.NotFound)
		equal(f, "tags", len(f.stored(s).DistTags), 0)
		equal(f, "events", len(f.all()), n)
	})
}

func serverCounts(t *testing.T, open func(t *testing.T) Backend) {
	each(t, open, "AddInstalls adds, skips unknown IDs and appends no event", func(f *fixture) {
		s := server("acme/db")
		f.publish(s, "1.0.0")
		n := len(f.all())
		before := f.stored(s).UpdatedAt
		got := Together(10, func(int) error { return f.AddInstalls(f.ctx, map[string]int64{s.ID: 3, id(): 1}) })
		equal(f, "results", got, map[core.Kind]int{"": 10})
		after := f.stored(s)
		equal(f, "installs", after.Installs, 30)
		equal(f, "updated", after.UpdatedAt, before)
		equal(f, "events", len(f.all()), n)
		f.ok(f.AddInstalls(f.ctx, nil))
	})
	feedback(t, open)
	each(t, open, "InstallsByDay and Trending count what AddInstalls added today", func(f *fixture) {
		one := server("acme/one")
		two := server("acme/two")
		hidden := server("acme/hidden")
		f.publish(one, "1.0.0")
		f.publish(two, "1.0.0")
		f.submit(hidden, version(hidden, "1.0.0"))

		for range 2 {
			f.ok(f.AddInstalls(f.ctx, map[string]int64{one.ID: 2, two.ID: 5, hidden.ID: 9, id(): 1}))
		}

		since := time.Now().Add(-48 * time.Hour)
		days, err := f.InstallsByDay(f.ctx, one.ID, since)
		f.ok(err)

		var sum int64
		for _, d := range days { // There are two days if midnight passed during the test.
			sum += d.Count

			if d.Day.Before(since.Add(-24*time.Hour)) || d.Day.Truncate(24*time.Hour) != d.Day {
				f.Errorf("day %s", d.Day)
			}
		}

		equal(f, "installs", sum, 4)
		later, err := f.InstallsByDay(f.ctx, one.ID, time.Now().Add(72*time.Hour))
		f.ok(err)
		equal(f, "later", len(later), 0)
		top, err := f.Trending(f.ctx, since, 5)
		f.ok(err)
		equal(f, "trending", top, []core.ServerCount{{ServerID: two.ID, Count: 10}, {ServerID: one.ID, Count: 4}})
		top, err = f.Trending(f.ctx, since, 1)
		f.ok(err)
		equal(f, "first", len(top), 1)
	})
	each(t, open, "CountServers counts servers with a visible version, and visible versions", func(f *fixture) {
		s := server("acme/db")
		f.publish(s, "1.0.0")
		f.move(f.publish(s, "1.1.0"), core.Yanked, "broken")
		f.submit(s, version(s, "1.2.0"))

		o := server("acme/other")
		f.submit(o, version(o, "1.0.0"))
		servers, versions, err := f.CountServers(f.ctx)
		f.ok(err)
		equal(f, "counts", []int64{servers, versions}, []int64{1, 2})
	})
}

// fullServer has a value in every field that Save stores.
func fullServer() *core.Server {
	s := server("io.github.acme/full")
	s.Title = `it's "quoted" ? \ 漢字 🙂`
	s.Description = "line one\nline two"
	s.License = "MIT OR Apache-2.0"
	s.Homepage = "https://acme.example"
	s.Repository = "https://git.example/acme"
	s.Keywords = []string{"a b", `c"d`, "<e>"}
	s.Categories = []string{"database"}
	s.Icon = "https://acme.example/i.png"
	s.Score = 55
	s.CreatedAt = time.Date(2025, 3, 1, 10, 0, 0, 123456000, time.UTC)

	return s
}
