package view

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

const (
	rememberTime = 24 * time.Hour  // rememberTime is how long a form that was carried out is not carried out again.
	actTime      = 5 * time.Minute // actTime limits the work of one form.
	waitTime     = time.Minute     // waitTime is how long a repeated form waits for the first one.

	// repeatTime is how long a repeated form gets the whole first answer. After a double click, a browser only shows the second
	// answer, which must have the new key or session. A later reload must not show a secret again.
	repeatTime = time.Minute

	maxRepeated = 256 << 10 // maxRepeated is the largest page that is stored for that, in bytes.
)

// formRate bounds the rows that the forms of one account, or of one address without an account, cause.
var formRate = core.Rate{Limit: 300, Window: time.Minute}

// sentFormTable has the encrypted outcome of each form, or "" while it is carried out. Only the form itself can decrypt it.
func sentFormTable(s *Site) core.Table[string] {
	return core.Table[string]{Store: s.Records, Kind: "sent form"}
}

// outcome is the answer to a form that was carried out.
type outcome struct {
	Account string
	At      time.Time
	Status  int
	Header  http.Header
	Page    []byte // Page is compressed.
}

func digestOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

// Unchanged marks the answer to a form that only shows something, such as a preview. That form can be sent again.
func Unchanged(w http.ResponseWriter) {
	if a, ok := w.(*answer); ok {
		a.unchanged = true
	}
}

// once carries out a form, unless it was carried out before, also by another hub. It then repeats the answer.
func (s *Site) once(h http.Header, r *http.Request, sub *submission, fn PageFunc) *answer {
	row, err := s.claim(r, sub)
	if err != nil {
		return s.render(h, r, func(http.ResponseWriter, *http.Request) error { return err })
	}

	if row.Value != "" {
		return s.render(h, r, func(w http.ResponseWriter, r *http.Request) error { return s.repeat(w, r, sub, row.Value) })
	}

	// The second click ends the first request, whose work must not stop halfway.
	lasting := context.WithoutCancel(r.Context())

	ctx, cancel := context.WithTimeout(lasting, actTime)
	defer cancel()

	renewed := len(h["Set-Cookie"])
	a := s.render(h, r.WithContext(ctx), fn)

	if a.status >= http.StatusBadRequest || a.unchanged || s.detourOf(a, r, sub) != "" {
		err = sentFormTable(s).Delete(lasting, row, core.Event{})
	} else {
		row.Value = s.Auth.Encrypt(sub.identity, string(core.JSON(s.outcomeOf(a, r, renewed))))
		row.ExpiresAt = s.Now().Add(rememberTime)
		err = sentFormTable(s).Save(lasting, row, core.Event{})
	}

	if err != nil {
		s.Log.WarnContext(ctx, "cannot store the outcome of a form", "path", r.URL.Path, "error", err)
	}

	return a
}

// claim returns the row of a form. If its value is "", the caller has to carry out the form.
func (s *Site) claim(r *http.Request, sub *submission) (*core.Row[string], error) {
	const pause = 100 * time.Millisecond

	ctx := r.Context()

	sender := Visitor(r).AccountID
	if sender == "" {
		sender = s.Caller(r)
	}

	if s.Limiter != nil && !s.Limiter.Allow(ctx, "forms:"+sender, formRate).OK {
		return nil, core.Errorf(core.RateLimited, "you have sent too many forms").WithHint("try again in a minute")
	}

	for range waitTime / pause {
		row, err := sentFormTable(s).GetOrNew(ctx, digestOf(sub.identity))
		if err != nil {
			return nil, err
		}

		if row.Value != "" {
			return row, nil
		}

		if row.Revision == 0 {
			row.ExpiresAt = s.Now().Add(actTime)

			err := sentFormTable(s).Save(context.WithoutCancel(ctx), row, core.Event{})
			if !core.LostRace(err) {
				return row, err
			}
		}

		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(pause): //nolint:forbidigo // A request waits for another request.
		}
	}

	return nil, core.Errorf(core.Conflict, "this form was already sent, and is not finished yet").WithHint("check the result before you send it again")
}

// outcomeOf leaves out the first cookies, which have renewed the session.
func (s *Site) outcomeOf(a *answer, r *http.Request, renewed int) outcome {
	o := outcome{Account: Visitor(r).AccountID, At: s.Now(), Status: a.status, Header: http.Header{}}
	o.Header["Set-Cookie"] = a.header["Set-Cookie"][renewed:]

	for _, name := range []string{"Location", "Content-Type", "Content-Disposition", "Content-Security-Policy"} {
		o.Header[name] = a.header[name]
	}

	if a.body.Len() > 0 && a.body.Len() <= maxRepeated {
		o.Page = Pack(a.body.Bytes())
	}

	return o
}

func (s *Site) repeat(w http.ResponseWriter, r *http.Request, sub *submission, encrypted string) error {
	var o outcome

	text, _ := s.Auth.Decrypt(sub.identity, encrypted) // An empty text is not JSON.
	if err := json.Unmarshal([]byte(text), &o); err != nil {
		return err
	}

	location := o.Header.Get("Location")
	recent := s.Now().Sub(o.At) < repeatTime
	local := strings.HasPrefix(location, "/")
	ownAnswer := o.Account == Visitor(r).AccountID && (location != "" || o.Page != nil)

	// A form such as that for a new password ends the session that has sent it, so a local redirect needs none.
	if recent && (ownAnswer || local) {
		return o.write(w)
	}

	if local {
		w.Header().Set("Location", location)
		w.WriteHeader(http.StatusSeeOther)

		return nil
	}

	return s.Show(w, r, http.StatusOK, alreadySentPage(s.Frame(r, "Already sent", "", ""), LocalPath(sub.Page)))
}

func (o outcome) write(w http.ResponseWriter) error {
	for name, values := range o.Header {
		for _, value := range values {
			w.Header().Add(name, value)
		}
	}

	w.WriteHeader(o.Status)

	if o.Page == nil {
		return nil
	}

	page, err := Unpack(o.Page)
	if err != nil {
		return err
	}

	_, err = w.Write(page)

	return err
}
