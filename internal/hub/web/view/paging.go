package view

import (
	"net/http"
	"strconv"

	"github.com/mcphub/mcphub/internal/core"
)

// pageRows is how many rows a table shows at once.
const pageRows = 100

// Paging is the place of a page in a list.
type Paging struct {
	From, To, Total int    // From is the number of rows before the page
	Previous, Next  string // addresses; "" for none
}

// Paged returns the rows on the page that a request asks for. Tables use it instead of a limit, so that every row can be
// reached.
func Paged[T any](r *http.Request, all []T) ([]T, Paging) {
	query := r.URL.Query()
	number, _ := strconv.Atoi(query.Get("page")) // anything else is the first page
	number = max(1, min(number, (len(all)+pageRows-1)/pageRows))

	address := func(number int) string {
		query.Del("saved")
		query.Set("page", strconv.Itoa(number))

		return "?" + query.Encode()
	}

	p := Paging{From: (number - 1) * pageRows, To: min(number*pageRows, len(all)), Total: len(all)}
	if p.From > 0 {
		p.Previous = address(number - 1)
	}

	if p.To < p.Total {
		p.Next = address(number + 1)
	}

	return all[p.From:p.To], p
}

// Count says how many rows there are, and which of them are shown: "101 to 200 of 250 servers".
func (p Paging) Count(noun string) string {
	if p.Total <= pageRows {
		return core.Plural(p.Total, noun)
	}

	return core.Thousands(p.From+1) + " to " + core.Thousands(p.To) + " of " + core.Plural(p.Total, noun)
}
