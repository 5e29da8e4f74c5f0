// Package brand reads and serves what the operator says about the hub: its name, logo, contact, terms, and privacy page.
package brand

import (
	"cmp"
	"io"
	"net/http"
	"net/mail"
	"net/url"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/hub/web/markdown"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/input"
)

const maxName = 40

// Settings are the values of the operator. Each may be empty.
type Settings struct {
	Name, Logo, Contact, Terms, Privacy string
}

// Brand is the checked form of Settings. The zero value is a hub that is called mcphub.
type Brand struct {
	name, contact, contactLink string
	logo                       []byte
	logoType                   string
	terms, privacy             document
}

// document is a page of the hub or an address elsewhere. Both fields are empty if there is none.
type document struct{ html, address string }

// Load checks the settings, and reads the files that they name.
func Load(s Settings) (b Brand, err error) {
	b.name = strings.TrimSpace(s.Name)
	b.contact = strings.TrimSpace(s.Contact)
	if utf8.RuneCountInString(b.name) > maxName || !input.IsVisibleLine(b.name) {
		return b, core.Errorf(core.Invalid, "hub-name %s must be one line of at most %d characters", human.Quote(b.name), maxName)
	}

	switch address, err := mail.ParseAddress(b.contact); {
	case b.contact == "" || isAddress(b.contact):
		b.contactLink = b.contact
	case err == nil && address.Address == b.contact:
		b.contactLink = "mailto:" + url.PathEscape(b.contact)
	default:
		return b, core.Errorf(core.Invalid, "hub-contact %s is not an email address or an http or https URL", human.Quote(b.contact)).
			WithHint("example: help@example.com")
	}

	if s.Logo != "" {
		if b.logo, err = readFile("hub-logo", s.Logo, maxLogo); err != nil {
			return b, err
		}

		if b.logoType, err = logoType(b.logo); err != nil {
			return b, core.Errorf(core.Invalid, "hub-logo %s %v", s.Logo, err).WithHint("use a PNG or JPEG of at most %d pixels a side, or a plain SVG", maxSide)
		}
	}

	if b.terms, err = loadDocument("terms", s.Terms); err != nil {
		return b, err
	}

	b.privacy, err = loadDocument("privacy", s.Privacy)

	return b, err
}

func isAddress(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}

func readFile(setting, path string, limit int64) ([]byte, error) {
	var data []byte

	f, err := os.Open(path)
	if err == nil {
		defer f.Close()

		data, err = io.ReadAll(io.LimitReader(f, limit+1))
	}

	switch {
	case err != nil:
		return nil, core.Errorf(core.Invalid, "cannot read the file of the setting %s: %v", setting, err).WithHint("check the path")
	case int64(len(data)) > limit:
		return nil, core.Errorf(core.Invalid, "%s: %s is larger than %s", setting, path, human.Bytes(limit)).WithHint("use a smaller file")
	}

	return data, nil
}

func loadDocument(setting, value string) (document, error) {
	if value == "" || isAddress(value) {
		return document{address: value}, nil
	}

	data, err := readFile(setting, value, markdown.MaxSource)
	if err != nil {
		return document{}, err
	}

	text, err := input.Text(data)
	if err != nil {
		return document{}, core.Errorf(core.Invalid, "%s: %s %v", setting, value, err).WithHint(input.SaveAsUTF8)
	}

	source := string(text)
	shift := 0
	if title, rest, _ := strings.Cut(source, "\n"); strings.HasPrefix(strings.ToLower(title), "# "+setting) { // The page already has this title.
		source = rest
	}

	if strings.HasPrefix(source, "# ") || strings.Contains(source, "\n# ") { // The page already has an h1, so demote the document's headings.
		shift = 1
	}

	page := markdown.Render(source, markdown.Options{
		Prefix:  setting + "-",
		Shift:   shift,
		Trusted: true,
		Link:    func(to string) string { return to },
	})
	if page.HTML == "" {
		return document{}, core.Errorf(core.Invalid, "%s: %s is empty", setting, value).WithHint("write the page in Markdown, or give its URL")
	}

	return document{html: page.HTML}, nil
}

// Name returns what the hub is called.
func (b Brand) Name() string { return cmp.Or(b.name, ui.ProductName) }

// Links returns what the frame of the pages shows, for a hub below a path prefix.
func (b Brand) Links(prefix string) ui.Brand {
	link := func(d document, path string) string {
		if d.html != "" {
			return prefix + path
		}

		return d.address
	}

	links := ui.Brand{Name: b.name, Contact: b.contactLink, Terms: link(b.terms, "/terms"), Privacy: link(b.privacy, "/privacy")}
	if b.logo != nil {
		sum := digest.SHA256(b.logo)
		links.Logo = prefix + "/logo?v=" + sum[len(sum)-12:] // The digest makes browsers fetch a new logo at once.
	}

	return links
}

// Signature returns the end of each email, or "" if the operator has set nothing that it would show.
func (b Brand) Signature(baseURL string) string {
	links := b.Links(baseURL)
	lines := ""

	for _, line := range [][2]string{{"Contact", b.contact}, {"Terms", links.Terms}, {"Privacy", links.Privacy}} {
		if line[1] != "" {
			lines += line[0] + ": " + line[1] + "\n"
		}
	}

	if lines == "" && b.name == "" {
		return ""
	}

	return b.Name() + "\n" + baseURL + "\n" + lines
}

// Pages are the logo, the terms of use, and the privacy notice.
type Pages struct {
	*view.Site

	Brand Brand
}

// Routes implements view.Feature.
func (s *Pages) Routes(mux view.Router) {
	b := s.Brand

	mux.HandleFunc("GET /terms", s.Page(b.terms.page(s.Site, "Terms of use")))
	mux.HandleFunc("GET /privacy", s.Page(b.privacy.page(s.Site, "Privacy")))
	mux.HandleFunc("GET /logo", func(w http.ResponseWriter, r *http.Request) {
		if b.logo == nil {
			s.Page(s.NotFound)(w, r)
			return
		}

		h := w.Header()
		h.Set("Content-Type", b.logoType)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; img-src data:; sandbox")
		h.Set("Cache-Control", "private, max-age=86400")

		_, _ = w.Write(b.logo) // A write only fails if the browser has disconnected.
	})
}

func (d document) page(s *view.Site, title string) view.PageFunc {
	return func(w http.ResponseWriter, r *http.Request) error {
		switch {
		case d.html != "":
			return s.Show(w, r, http.StatusOK, documentPage(s.Frame(r, title, "", ""), d.html))
		case d.address == "":
			return s.NotFound(w, r)
		}

		w.Header().Set("Location", d.address)
		w.WriteHeader(http.StatusFound)

		return nil
	}
}
