package view

import (
	"bytes"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/html"
)

// pageForm is a form of a rendered page that is sent with POST to this hub.
type pageForm struct {
	start, end int // end is the position of its end tag.
	tokens     []html.Token
}

// postForms finds the forms of a page. All text in a page is escaped, so every match is a tag.
func postForms(page []byte) (forms []pageForm) {
	for at := 0; ; {
		skipped := bytes.Index(page[at:], []byte("<form "))
		if skipped < 0 {
			return forms
		}

		f := pageForm{start: at + skipped}

		length := bytes.Index(page[f.start:], []byte("</form>"))
		if length < 0 {
			return forms
		}

		f.end = f.start + length
		at = f.end

		tag, _, _ := bytes.Cut(page[f.start:f.end], []byte(">"))
		if !bytes.Contains(tag, []byte(` method="post"`)) || !bytes.Contains(tag, []byte(` action="/`)) {
			continue
		}

		z := html.NewTokenizer(bytes.NewReader(page[f.start:f.end]))
		for z.Next() != html.ErrorToken {
			f.tokens = append(f.tokens, z.Token())
		}

		forms = append(forms, f)
	}
}

func attribute(t html.Token, name string) (value string, found bool) {
	for _, a := range t.Attr {
		if a.Key == name {
			return a.Val, true
		}
	}

	return "", false
}

func valueOf(t html.Token, name string) string {
	value, _ := attribute(t, name)
	return value
}

// withAttribute sets an attribute, or removes it if on is false.
func withAttribute(t html.Token, name, value string, on bool) html.Token {
	t.Attr = slices.DeleteFunc(slices.Clone(t.Attr), func(a html.Attribute) bool { return a.Key == name })
	if on {
		t.Attr = append(t.Attr, html.Attribute{Key: name, Val: value})
	}

	return t
}

type fieldKind int

const (
	noField fieldKind = iota
	hiddenField
	secretField
	typedField
	checkedField
	selectField
	buttonField
)

func kindOf(t html.Token) fieldKind {
	kind := valueOf(t, "type")

	switch {
	case valueOf(t, "name") == "":
		return noField
	case t.Data == "button":
		return buttonField
	case t.Data == "select":
		return selectField
	case t.Data != "input" && t.Data != "textarea":
		return noField
	case kind == "hidden":
		return hiddenField
	case kind == "password" || valueOf(t, "autocomplete") == "one-time-code":
		return secretField
	case kind == "checkbox" || kind == "radio":
		return checkedField
	}

	return typedField
}

// names returns the names of the fields of one kind.
func (f pageForm) names(kind fieldKind) (names []string) {
	for _, t := range f.tokens {
		if kindOf(t) == kind {
			names = append(names, valueOf(t, "name"))
		}
	}

	return names
}

// changingFields are hidden fields whose values differ between two views of one form.
var changingFields = []string{"state", "passkey", "after", "until", "next", "back"}

// sends reports whether a draft comes from this form. The forms of a list share their action, and differ in their hidden fields.
func (f pageForm) sends(d *draft) bool {
	if pathOf(valueOf(f.tokens[0], "action")) != pathOf(d.Action) {
		return false
	}

	known := map[string]bool{}

	for _, t := range f.tokens {
		name := valueOf(t, "name")
		known[name] = true

		identifies := kindOf(t) == hiddenField && name != stampField && !slices.Contains(changingFields, name)
		if identifies && !slices.Contains(d.Fields[name], valueOf(t, "value")) {
			return false
		}
	}

	for name := range d.Fields {
		if !known[name] {
			return false
		}
	}

	return true
}

func pathOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}

	return u.Path
}

// filled returns the form up to its end tag, with other values, and with a notice at its start.
func (f pageForm) filled(fields url.Values, notice string) []byte {
	var (
		out      bytes.Buffer
		chosen   []string // chosen has the values for the current select.
		replaced bool     // replaced is true within a text area that has got another text.
	)

	used := map[string]int{}

	for i, t := range f.tokens {
		if replaced && t.Type == html.TextToken {
			continue
		}

		replaced = false
		name := valueOf(t, "name")
		kind := kindOf(t)
		text := ""

		_, disabled := attribute(t, "disabled") // Browsers do not send such a field.

		switch {
		case i == 0:
			text = notice
		case kind == selectField:
			chosen = fields[name]
		case disabled:
		case kind == checkedField:
			t = withAttribute(t, "checked", "", slices.Contains(fields[name], f.choiceAt(i)))
		case t.Type == html.StartTagToken && t.Data == "option" && chosen != nil:
			t = withAttribute(t, "selected", "", slices.Contains(chosen, f.choiceAt(i)))
		case kind != typedField || used[name] == len(fields[name]):
		case t.Data == "textarea":
			text = areaText(fields[name][used[name]])
			replaced = true
			used[name]++
		default:
			t = withAttribute(t, "value", fields[name][used[name]], true)
			used[name]++
		}

		out.WriteString(t.String() + text)
	}

	return out.Bytes()
}

// choiceAt returns what a checkbox, a radio button, or an option sends.
func (f pageForm) choiceAt(i int) string {
	value, found := attribute(f.tokens[i], "value")

	switch {
	case found:
		return value
	case f.tokens[i].Data == "input":
		return "on"
	case i+1 < len(f.tokens) && f.tokens[i+1].Type == html.TextToken:
		return strings.TrimSpace(f.tokens[i+1].Data)
	}

	return ""
}

// areaText repeats a line break at the start, because browsers drop the first one.
func areaText(text string) string {
	text = strings.ReplaceAll(text, "\r\n", "\n")
	if strings.HasPrefix(text, "\n") {
		text = "\n" + text
	}

	return html.EscapeString(text)
}

// withOpenDetails opens the <details> elements that enclose the end of the first part of a page.
func withOpenDetails(part []byte) []byte {
	var closed []int // closed has the end of the start tag of each enclosing element, or 0 if it is open.

	z := html.NewTokenizer(bytes.NewReader(part))

	for at := 0; z.Next() != html.ErrorToken; {
		at += len(z.Raw())
		t := z.Token()
		_, open := attribute(t, "open")

		switch {
		case t.Data != "details":
		case t.Type == html.StartTagToken && open:
			closed = append(closed, 0)
		case t.Type == html.StartTagToken:
			closed = append(closed, at-1)
		case t.Type == html.EndTagToken && len(closed) > 0:
			closed = closed[:len(closed)-1]
		}
	}

	for _, end := range slices.Backward(closed) {
		if end > 0 {
			part = slices.Concat(part[:end], []byte(" open"), part[end:])
		}
	}

	return part
}
