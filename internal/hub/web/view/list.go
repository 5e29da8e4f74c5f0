package view

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// ListRows is how many rows a signed-in list shows at once.
const ListRows = 25

// Listing describes a list with search, filters, and pages, which are all in the URL.
type Listing[T any] struct {
	Name         string // Name starts the parameters of a list that shares its page with another one.
	Noun, Plural string // Plural is only needed if it does not end in Noun and "s".
	Order        string // Order follows the count in the caption, such as "newest first".
	Search       string // Search says what the search field looks at.
	First        string // First says what to do while the list is empty.
	Text         func(T) string
	Filters      []Filter[T]
}

// Filter is a parameter of a list. Its first option is the default. Without options, it is a day.
type Filter[T any] struct {
	Name, Label string
	Options     []Option[T]
}

// Option is a value of a filter. Both of its functions may be nil.
type Option[T any] struct {
	Value, Label string
	Keep         func(T) bool
	Order        func(a, b T) int
}

// FilterBy returns a filter that compares one property of the rows with the values.
func FilterBy[T any](name, label, all string, property func(T) string, values ...string) Filter[T] {
	f := Filter[T]{Name: name, Label: label, Options: []Option[T]{{Label: all}}}
	for _, value := range values {
		f.Options = append(f.Options, Option[T]{
			Value: value,
			Label: Capitalized(value),
			Keep:  func(row T) bool { return property(row) == value },
		})
	}

	return f
}

// FilterIf returns a filter that divides the rows in two. labels name all rows, those for which is reports true, and the others.
func FilterIf[T any](name, label string, is func(T) bool, labels [3]string) Filter[T] {
	return Filter[T]{Name: name, Label: label, Options: []Option[T]{
		{Label: labels[0]}, {
			Value: "yes",
			Label: labels[1],
			Keep:  is,
		}, {
			Value: "no",
			Label: labels[2],
			Keep:  func(row T) bool { return !is(row) },
		},
	}}
}

// List is the state of a Listing in one request.
type List struct {
	Query    string
	Offset   int
	Paging   Paging
	Caption  string
	Narrowed bool // Narrowed reports whether the search or a filter is set.

	view                 *AccountView
	name, search, first  string
	noun, plural, suffix string
	fields               []listField
	shown                int
	partial              bool // The search gave up after maxSearched rows.
}

type listField struct {
	name, label, value string
	options            []Choice // The URL of each option is its value.
}

// Rows is one page of a list.
type Rows[T any] struct {
	*List
	Items []T
}

// Start reads the search, the filters, and the page from the URL, for a list that the store selects. Call Found afterward.
func (l Listing[T]) Start(v *AccountView) *List {
	list := &List{view: v, name: l.Name, search: l.Search, first: l.First, noun: l.Noun, plural: cmp.Or(l.Plural, l.Noun+"s")}
	if l.Order != "" {
		list.suffix = ", " + l.Order
	}

	page, _ := strconv.Atoi(v.query.Get(list.param("page"))) // An invalid number means the first page.
	list.Offset = (min(max(page, 1), core.NoLimit/ListRows) - 1) * ListRows
	list.Query = CleanQuery(v.query.Get(list.param("q")))
	list.Narrowed = list.Query != ""

	for _, f := range l.Filters {
		field := listField{name: list.param(f.Name), label: f.Label}

		given := v.query.Get(field.name)
		if len(f.Options) == 0 || slices.ContainsFunc(f.Options, func(o Option[T]) bool { return o.Value == given }) {
			field.value = given
		}

		for _, o := range f.Options {
			field.options = append(field.options, Choice{Label: o.Label, URL: o.Value, Selected: o.Value == field.value})
		}

		list.fields = append(list.fields, field)
		list.Narrowed = list.Narrowed || field.value != ""
	}

	return list
}

// Of returns the page that the URL asks for, of a list that is in memory. A row matches if its text has all words of the search.
func (l Listing[T]) Of(v *AccountView, all []T) Rows[T] {
	list := l.Start(v)
	all = matching(all, list.Query, l.Text)

	for _, f := range l.Filters {
		for _, o := range f.Options {
			if o.Value == list.Value(f.Name) && o.Keep != nil {
				all = slices.DeleteFunc(all, func(row T) bool { return !o.Keep(row) })
			}

			if o.Value == list.Value(f.Name) && o.Order != nil {
				slices.SortStableFunc(all, o.Order)
			}
		}
	}

	list.Offset = min(list.Offset, max(len(all)-1, 0)/ListRows*ListRows)
	list.Found(len(all), true)

	return Rows[T]{list, all[list.Paging.From:list.Paging.To]}
}

// maxSearched is how many rows of the store a search or a filter reads.
const maxSearched = 5000

// Read is like Of, for a list in the store that has no index for its search and filters. read returns the newest rows first.
func (l Listing[T]) Read(v *AccountView, read func(offset, limit int) ([]T, error)) (Rows[T], error) {
	list := l.Start(v)
	if !list.Narrowed {
		page, err := read(list.Offset, ListRows+1)
		if err != nil {
			return Rows[T]{}, err
		}

		list.Found(list.Offset+len(page), false)

		return Rows[T]{list, page[:list.shown]}, nil
	}

	all, err := read(0, maxSearched+1)
	if err != nil {
		return Rows[T]{}, err
	}

	all, more := core.First(all, maxSearched)

	rows := l.Of(v, all)
	rows.partial = more > 0

	return rows, nil
}

// matching returns a copy with the rows whose text has all words of a search.
func matching[T any](all []T, query string, textOf func(T) string) []T {
	words := strings.Fields(strings.ToLower(query))

	return slices.DeleteFunc(slices.Clone(all), func(row T) bool {
		if len(words) == 0 {
			return false
		}

		text := strings.ToLower(textOf(row))

		return slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) })
	})
}

func (l *List) Value(filter string) string {
	for _, f := range l.fields {
		if f.name == l.param(filter) {
			return f.value
		}
	}

	return ""
}

// Found sets the number of rows on all pages. If it is not exact, it only has to exceed this page when another one follows.
func (l *List) Found(total int, exact bool) {
	p := Paging{From: min(l.Offset, total), To: min(l.Offset+ListRows, total), Total: total}
	if l.Offset > 0 {
		p.Previous = l.With("page", strconv.Itoa(l.Offset/ListRows))
	}

	if p.To < total {
		p.Next = l.With("page", strconv.Itoa(l.Offset/ListRows+2))
	}

	l.Paging = p
	l.shown = p.To - p.From
	l.Caption = core.Count(total, l.noun, l.plural)
	if !exact && p.Next != "" {
		l.Caption = "more than " + core.Count(p.To, l.noun, l.plural)
	}

	if l.shown < total {
		l.Caption = core.Thousands(p.From+1) + " to " + core.Thousands(p.To) + " of " + l.Caption
	}

	l.Caption += l.suffix
}

// Continued is Found for a list without page numbers, such as a log. The next page has a parameter, unless its value is "".
func (l *List) Continued(shown int, caption, param, next string) {
	l.shown = shown
	l.Caption = caption
	if next != "" {
		l.Paging.Next = l.With(param, next)
	}
}

// With returns the address of the list with another value for one of its parameters.
func (l *List) With(param, value string) string {
	query := l.view.keptQuery()
	query.Set(l.param(param), value)

	return l.address(query)
}

// Unused reports whether the list has no rows at all, so that the page can explain how to add one.
func (l *List) Unused() bool {
	return l.shown == 0 && !l.Narrowed && l.Offset == 0 && l.Paging.Next == ""
}

func (l *List) param(name string) string { return strings.TrimPrefix(l.name+"-"+name, "-") }

func (l *List) address(query url.Values) string {
	address := strings.TrimSuffix(l.view.Prefix+l.view.Address+"?"+query.Encode(), "?")
	if l.name != "" {
		address += "#" + l.param("list")
	}

	return address
}

// others returns the parameters that belong to the page, or to its other lists.
func (l *List) others() url.Values {
	query := l.view.keptQuery()
	maps.DeleteFunc(query, func(name string, _ []string) bool {
		return slices.Contains([]string{l.param("q"), l.param("page"), l.param("before")}, name) ||
			slices.ContainsFunc(l.fields, func(f listField) bool { return f.name == name })
	})

	return query
}

// keptQuery returns the parameters that links to the same page keep.
func (v *AccountView) keptQuery() url.Values {
	query := url.Values{}

	for name, values := range v.query {
		if values[0] != "" {
			query.Set(name, values[0])
		}
	}

	return query
}

var cellTag = lazyregexp.New(`<t[rhd]\b`)

// labeledCells gives each cell of its rows the name of its column, which a card shows in place of the table's head. All text in
// the rows is escaped, so every match is a tag.
func labeledCells(columns []string) templ.Component {
	return templ.ComponentFunc(func(ctx context.Context, w io.Writer) error {
		var html bytes.Buffer

		rows := templ.GetChildren(ctx)
		if err := rows.Render(templ.ClearChildren(ctx), &html); err != nil {
			return err
		}

		column := 0
		_, err := io.WriteString(w, cellTag.ReplaceAllStringFunc(html.String(), func(tag string) string {
			column++
			if tag == "<tr" {
				column = 0
			}

			if tag != "<td" || column > len(columns) || columns[column-1] == "Action" {
				return tag
			}

			return `<td data-label="` + templ.EscapeString(columns[column-1]) + `"`
		}))

		return err
	})
}
