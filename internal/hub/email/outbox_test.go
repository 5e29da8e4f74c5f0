package email_test

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/email"
)

// relay is an SMTP server that answers recipients with the codes that it is given.
type relay struct {
	codes    chan int
	messages chan string
	signedIn atomic.Bool
}

func (r *relay) AuthMechanisms() []string { return []string{sasl.Plain} }

func (r *relay) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, user, password string) error {
		if user != "hub" || password != "p@ss" {
			return errors.New("wrong password")
		}

		r.signedIn.Store(true)

		return nil
	}), nil
}

func (r *relay) Mail(string, *smtp.MailOptions) error { return nil }
func (r *relay) Reset()                               {}
func (r *relay) Logout() error                        { return nil }

func (r *relay) Rcpt(string, *smtp.RcptOptions) error {
	if code := <-r.codes; code != 250 {
		return &smtp.SMTPError{Code: code, Message: "not now"}
	}

	return nil
}

func (r *relay) Data(text io.Reader) error {
	b, err := io.ReadAll(text)
	r.messages <- string(b)

	return err
}

func open(t *testing.T, c email.Config) (*email.Outbox, *bytes.Buffer) {
	t.Helper()

	log := new(bytes.Buffer)
	c.From, c.Log = "mcphub <noreply@example.com>", slog.New(slog.NewTextHandler(log, nil))

	o, err := email.Open(c)
	if err != nil {
		t.Fatal(err)
	}

	return o, log
}

func TestSMTP(t *testing.T) {
	for _, c := range []struct {
		rule      string
		codes     []int
		delivered int
	}{{"retries", []int{451, 451, 250}, 1}, {"gives up", []int{451, 451, 451}, 0}, {"refused for good", []int{550}, 0}} {
		r := &relay{codes: make(chan int), messages: make(chan string, 9)}
		server := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return r, nil }))
		server.AllowInsecureAuth = true

		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}

		go server.Serve(l) //nolint:errcheck // it ends with Close

		o, log := open(t, email.Config{URL: "smtp://hub:p%40ss@" + l.Addr().String(), Retries: []time.Duration{0, 0}})
		o.Mail(t.Context(), "dev@example.com", core.Notice{Subject: "Hello\r\nBcc: other@example.com", Text: "A text."}) // returns before any answer

		for _, code := range c.codes {
			r.codes <- code
		}

		if err := errors.Join(o.Close(), server.Close()); err != nil || len(r.messages) != c.delivered || !r.signedIn.Load() {
			t.Fatalf("%s: %d messages, %v\n%s", c.rule, len(r.messages), err, log)
		}

		if strings.Contains(log.String(), "level=ERROR") != (c.delivered == 0) {
			t.Errorf("%s: %s", c.rule, log)
		}

		if c.delivered > 0 {
			if text := <-r.messages; !strings.Contains(text, "Subject: Hello Bcc:") || !strings.Contains(text, "To: <dev@example.com>") || !strings.Contains(text, "A text.") {
				t.Error(text)
			}
		}
	}
}

func TestFiles(t *testing.T) {
	dir, link := filepath.Join(t.TempDir(), "mail"), "https://hub.example.com/signup/finish?token="+strings.Repeat("x", 200)

	o, log := open(t, email.Config{Dir: dir})
	o.Mail(t.Context(), "dev@example.com", core.Notice{Subject: "Hello", Text: link})

	err := o.Close()

	files, _ := filepath.Glob(filepath.Join(dir, "*.eml"))
	if err != nil || len(files) != 1 {
		t.Fatal(files, err, log)
	}

	if text, _ := os.ReadFile(files[0]); !strings.Contains(string(text), link) {
		t.Errorf("the link cannot be copied from %s", text)
	}

	if text := log.String(); !strings.Contains(text, "smtp-url is not set") || !strings.Contains(text, filepath.Base(files[0])) || strings.Contains(text, "token") {
		t.Error(text)
	}
}

func TestInvalidURL(t *testing.T) {
	for _, url := range []string{"mail.example.com", "https://u:hunter2@example.com", "smtp://u:hunter2@", "smtp://u:hunter2@example.com:99999", "smtp://example.com?tls=no"} {
		if _, err := email.Open(email.Config{URL: url, From: "hub@example.com"}); core.KindOf(err) != core.Invalid || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v", url, err)
		}
	}
}
