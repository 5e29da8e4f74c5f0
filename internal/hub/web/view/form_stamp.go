package view

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

const (
	stampField   = "_stamp"
	stampPurpose = "form stamp"

	// retryParameter marks the page to which a person returns after signing in or confirming.
	retryParameter = "retry"

	// maxStamped is the largest form whose stamp is read, in bytes. It exceeds the limits of all handlers, so that a text which
	// is too long for them is not lost.
	maxStamped = 512 << 10
)

// stamp describes one view of a page. The site adds it to each form, encrypted, which also makes it unique.
type stamp struct {
	Account string    `json:"a,omitempty"`
	Page    string    `json:"p,omitempty"` // Page is the address that shows the form again, or "".
	At      time.Time `json:"at"`
	Resumed bool      `json:"r,omitempty"` // Resumed is set if the page shows a stored draft.
	Typed   []string  `json:"t,omitempty"` // Typed names the text fields.
	Secret  []string  `json:"s,omitempty"` // Secret names the fields for passwords and one-time codes.
}

// addStamps adds a stamp to the forms of a page that have none.
func (s *Site) addStamps(a *answer, r *http.Request, st stamp) {
	if s.Records == nil || a.header.Get("Content-Type") != htmlType {
		return
	}

	page := a.body.Bytes()

	forms := slices.DeleteFunc(postForms(page), func(f pageForm) bool {
		return valueOf(f.tokens[0], "action") == s.Prefix+"/logout" || slices.Contains(f.names(hiddenField), stampField)
	})
	if len(forms) == 0 {
		return
	}

	st.Account = Visitor(r).AccountID
	st.At = s.Now().UTC().Truncate(time.Second)
	st.Typed = namesIn(forms, typedField)
	st.Secret = namesIn(forms, secretField)

	field := `<input type="hidden" name="` + stampField + `" value="` + s.Auth.Encrypt(stampPurpose, string(core.JSON(st))) + `">`
	out := make([]byte, 0, len(page)+len(forms)*len(field))
	at := 0

	for _, f := range forms {
		out = append(out, page[at:f.end]...)
		out = append(out, field...)
		at = f.end
	}

	a.replaceBody(append(out, page[at:]...))
}

func namesIn(forms []pageForm, kind fieldKind) (names []string) {
	for _, f := range forms {
		names = append(names, f.names(kind)...)
	}

	slices.Sort(names)

	return slices.Compact(names)
}

// submission is a form that was sent with a stamp.
type submission struct {
	stamp
	fields url.Values // fields lacks the stamp.

	// identity is only the same if the same values are sent from the same view of a page. It has passwords, and is never stored.
	identity string
}

// submissionOf returns nil for a request without a valid stamp. The handler can still read the body, which then lacks the stamp.
func (s *Site) submissionOf(r *http.Request) *submission {
	isForm := r.Method == http.MethodPost && strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded")
	if !isForm || s.Records == nil {
		return nil
	}

	body, err := io.ReadAll(io.LimitReader(r.Body, maxStamped+1))
	r.Body = io.NopCloser(io.MultiReader(bytes.NewReader(body), r.Body))

	if err != nil {
		return nil
	}

	if len(body) > maxStamped {
		return nil
	}

	fields, err := url.ParseQuery(string(body))
	if err != nil {
		return nil
	}

	sealed := fields.Get(stampField)

	text, valid := s.Auth.Decrypt(stampPurpose, sealed)
	if !valid {
		return nil
	}

	fields.Del(stampField)
	rest := fields.Encode()

	sub := &submission{fields: fields, identity: sealed + " " + r.URL.RequestURI() + " " + rest}
	if err := json.Unmarshal([]byte(text), &sub.stamp); err != nil {
		return nil
	}

	r.Body = io.NopCloser(strings.NewReader(rest))

	return sub
}

// pageAddress returns the address of a page without retryParameter.
func pageAddress(u *url.URL) string {
	query := u.Query()
	query.Del(retryParameter)

	return strings.TrimSuffix(u.EscapedPath()+"?"+query.Encode(), "?")
}

func withRetry(address string) string {
	path, query, _ := strings.Cut(address, "?")
	return strings.TrimSuffix(path+"?"+retryParameter+"&"+query, "&")
}
