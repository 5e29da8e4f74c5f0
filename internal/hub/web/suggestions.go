package web

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// byMaker separates the title of a suggestion from its maker. People do not type it, so a query with it is a suggestion that was picked.
const byMaker = " · by "

// suggestion is an entry of the browser's list. The browser shows Value first, and puts it into the field.
type suggestion struct {
	Value, Label string
}

// suggest returns the suggestions for a search field.
func (s *CatalogPages) suggest(w http.ResponseWriter, r *http.Request) error {
	query := view.CleanQuery(r.URL.Query().Get("q"))
	if len(query) < 2 {
		return s.Show(w, r, http.StatusOK, suggestions(nil))
	}

	list, err := s.Search.Suggest(r.Context(), query)
	if err != nil {
		return err
	}

	shown := make([]suggestion, len(list))
	for i, it := range list {
		shown[i] = suggestionFor(it, query)
	}

	return s.Show(w, r, http.StatusOK, suggestions(shown))
}

func suggestionFor(it core.Suggestion, typed string) suggestion {
	if it.Kind != "server" {
		return suggestion{Value: it.Kind + ":" + it.Value, Label: it.Kind + ", " + core.Plural(it.Servers, "server")}
	}

	text := titleAndMaker(it)

	// Browsers hide an entry that does not contain what was typed. A title with a colon would be read as a filter.
	if it.Maker == "" || strings.Contains(text, ":") || !strings.Contains(strings.ToLower(text), strings.ToLower(typed)) {
		return suggestion{Value: it.Value, Label: text}
	}

	return suggestion{Value: text}
}

func suggestedName(it core.Suggestion) core.Name { return core.Name(strings.TrimPrefix(it.Value, "@")) }

func titleAndMaker(it core.Suggestion) string {
	title := cmp.Or(core.WithoutBidi(it.Title), suggestedName(it).Base())
	if it.Maker == "" {
		return title
	}

	return title + byMaker + it.Maker
}

// pickedSuggestion returns the server whose suggestion a query is. It returns "" if there is none, or more than one.
func (s *CatalogPages) pickedSuggestion(ctx context.Context, query string) (core.Name, error) {
	title, _, ok := strings.Cut(query, byMaker)
	if !ok {
		return "", nil
	}

	list, err := s.Search.Suggest(ctx, title)
	if core.KindOf(err) == core.Unavailable { // The results say so.
		return "", nil
	}

	if err != nil {
		return "", err
	}

	var picked core.Name

	for _, it := range list {
		if it.Kind != "server" || titleAndMaker(it) != query {
			continue
		}

		if picked != "" {
			return "", nil
		}

		picked = suggestedName(it)
	}

	return picked, nil
}
