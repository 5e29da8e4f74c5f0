package community_test

import (
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/community"
)

func TestSearchKnowsOtherLanguages(t *testing.T) {
	t.Parallel()

	const (
		english = "The database is connecting slowly"
		german  = "Zwei Datenbanken verbinden"
		korean  = "설정파일을 못 읽어요"
	)

	f := newFixture(t)
	for _, title := range []string{english, german, korean} {
		f.ask("outsider", title)
	}

	for text, want := range map[string][]string{
		"Datenbanken":        {german, english},
		"base de données":    {german, english},
		"データベース":             {german, english},
		"база данных":        {german, english},
		"databases":          {german, english},
		"zwei Datenbank":     {german},
		"ｓｌｏｗｌｙ connected":   {english},
		"설정파일":               {korean},
		"Datenbank kerberos": nil,
	} {
		f.WantEqual("the results for "+text, f.titles(community.Filter{Text: text}), want)
	}
}

func TestPostsOfEarlierReleasesAreIndexedAgain(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.reply("reader", f.ask("outsider", "Datenbanken"), "Connecting works.")

	words := core.Table[map[string]string]{Store: f.Store, Kind: "word", Name: "post_words"}

	rows, err := core.Collect(words.All(f.ctx, core.Query{}))
	f.Must(err)

	for _, row := range rows {
		f.Must(words.Delete(f.ctx, row, core.Event{}))
	}

	f.WantEqual("the results without words", f.titles(community.Filter{Text: "database"}), []string{})
	f.Must(f.Jobs.RunTask(f.ctx, "community-words"))

	for _, text := range []string{"database", "connected"} {
		f.WantEqual("the results for "+text, f.titles(community.Filter{Text: text}), []string{"Datenbanken"})
	}
}

func TestListOfAllDiscussionsOnlyFollowsPinsOfTheHub(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	pin := wire.DiscussionMarks{Pinned: true}

	rules, err := f.s.Start(f.ctx, f.Actor("admin"), wire.NewDiscussion{Title: "Rules", Text: "Be kind."})
	f.Must(err)
	f.Must(f.s.Mark(f.ctx, f.Actor("admin"), rules.ID, pin))
	f.Must(f.s.Mark(f.ctx, f.Actor("publisher"), f.ask("outsider", "Older"), pin))
	f.Pass(time.Minute)
	f.ask("outsider", "Newer")

	f.WantEqual("all discussions", f.titles(community.Filter{WithServers: true}), []string{"Rules", "Newer", "Older"})
	f.WantEqual("those of the hub", f.titles(community.Filter{}), []string{"Rules"})
}
