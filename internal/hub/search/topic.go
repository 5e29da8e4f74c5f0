package search

import (
	"slices"
	"strings"
	"unicode"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
)

const (
	topicLimit = 10   // topicLimit is the number of best results that are compared with the topic.
	topicBonus = 1.25 // topicBonus moves a result up by one or two ranks, so that false keywords gain little.

	mentionBonus = 4 // mentionBonus is the factor for the score of a server that names all keywords of a query.
)

// preferMentions puts servers that name all keywords of a query before those that are only near in meaning, which are
// often for a competing product: Square is as near to "stripe payments" as Stripe.
func preferMentions(text string, list []candidate) {
	if isRequest(text) || toolHints(text) != nil {
		return
	}

	wanted := keywordsOf(text)
	if len(wanted) == 0 {
		return
	}

	for i, c := range list {
		if !mentions(c.server, wanted) {
			continue
		}

		list[i].Score *= mentionBonus

		if c.Tier == core.TierPrefix && !c.server.ByMaker() && describesOtherTopic(c.server, wanted) {
			list[i].Tier = core.TierWords
		}
	}
}

// keywordsOf returns the words of a text without stopwords.
func keywordsOf(text string) []analysis.Word {
	return slices.DeleteFunc(analysis.Tokenize(text, maxWords), analysis.Word.IsStopword)
}

// mentions reports whether the name, title and description of a server have all of these words between them.
func mentions(srv *core.Server, wanted []analysis.Word) bool {
	text := srv.Name.Base() + " " + srv.Title + " " + srv.Description
	if !mayHaveWords(text, wanted) {
		return false
	}

	return hasWords(srv.Name.Base(), wanted) || hasWords(text, wanted) // The name is short, and often enough.
}

// mayHaveWords rules out most texts without splitting and stemming them, which would take a third of a search.
func mayHaveWords(text string, wanted []analysis.Word) bool {
	const rewritten = 2 // Stemming can replace this many letters at the end, as from "dying" to "die".

	if strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII }) { // Normalization can change any of these.
		return true
	}

	text = strings.ToLower(text)

	for _, w := range wanted {
		if !strings.Contains(text, w.Term[:max(0, len(w.Term)-rewritten)]) {
			return false
		}
	}

	return true
}

func hasWords(text string, wanted []analysis.Word) bool {
	said := analysis.Tokenize(text, 2*maxWords)

	for _, w := range wanted {
		if !slices.ContainsFunc(said, func(s analysis.Word) bool { return s.Term == w.Term || slices.Contains(s.Parts, w.Term) }) {
			return false
		}
	}

	return true
}

// describesOtherTopic reports whether a server has a description, but none of the words is in it or in the title. A name that
// starts with these words then says little: such packages are often templates that were never filled in.
func describesOtherTopic(srv *core.Server, wanted []analysis.Word) bool {
	if srv.Description == "" {
		return false
	}

	said := strings.ToLower(srv.Title + " " + srv.Description)

	return !slices.ContainsFunc(wanted, func(w analysis.Word) bool { return strings.Contains(said, w.Lower) || strings.Contains(said, w.Term) })
}

// preferTopic puts servers that have the query as a keyword before those that only mention it. For example, a hosting service with
// many database tools should rank below a database server.
func preferTopic(text string, sorted []candidate) {
	best := sorted[:min(len(sorted), topicLimit)]

	text = strings.TrimSpace(text)
	if len(best) < 2 || strings.Count(text, " ") > 1 {
		return
	}

	for i, c := range best {
		if slices.ContainsFunc(c.server.Keywords, func(k string) bool { return strings.EqualFold(k, text) }) {
			best[i].Score *= topicBonus
		}
	}

	sortCandidates(best)
}
