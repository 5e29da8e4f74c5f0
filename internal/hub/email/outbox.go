// Package email sends the hub's email in the background, through an SMTP server or into a directory.
package email

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/wneessen/go-mail"
)

const (
	maxWaiting  = 1000 // messages
	maxSending  = 4    // connections
	sendTimeout = 30 * time.Second
	closeGrace  = 10 * time.Second
)

// Config configures an Outbox.
type Config struct {
	URL     string // of the SMTP server; "" writes files to Dir
	Dir     string
	From    string
	Log     *slog.Logger
	Retries []time.Duration // pauses between tries; nil for about an hour in total
}

// Outbox holds messages until they are delivered. They contain links that are secrets, so it keeps them only in memory.
type Outbox struct {
	config  Config
	deliver func(context.Context, *mail.Msg) error
	waiting chan struct{}
	sending chan struct{}

	mu      sync.Mutex // orders Mail and Close
	closing chan struct{}
	work    sync.WaitGroup
	ctx     context.Context
	abort   context.CancelFunc
}

// Open checks the settings and returns an outbox. It does not connect yet.
func Open(c Config) (*Outbox, error) {
	if err := mail.NewMsg().From(c.From); err != nil {
		return nil, core.Errorf(core.Invalid, "mail-from %q is not an email address", c.From).WithHint("example: mcphub <hub@example.com>")
	}

	if c.Retries == nil {
		c.Retries = []time.Duration{5 * time.Second, time.Minute, 5 * time.Minute, 15 * time.Minute, 40 * time.Minute}
	}

	o := &Outbox{config: c, deliver: (&directory{path: c.Dir, log: c.Log}).deliver,
		waiting: make(chan struct{}, maxWaiting), sending: make(chan struct{}, maxSending), closing: make(chan struct{})}

	if c.URL != "" {
		s, err := parseServer(c.URL)
		if err != nil {
			return nil, err
		}

		o.deliver = s.deliver
	}

	o.ctx, o.abort = context.WithCancel(context.Background())

	return o, nil
}

// Mail queues a message and returns at once. Messages that cannot be sent are logged.
func (o *Outbox) Mail(_ context.Context, address string, n core.Notice) {
	o.mu.Lock()
	defer o.mu.Unlock()

	if o.closed() || len(o.waiting) == maxWaiting {
		o.config.Log.Error("email dropped: the outbox is full or closed", "to", address, "subject", n.Subject)
		return
	}

	o.waiting <- struct{}{}

	o.work.Go(func() {
		defer func() { <-o.waiting }()

		if err := o.send(address, n); err != nil {
			o.config.Log.Error("cannot send email", "to", address, "subject", n.Subject, "error", err)
		}
	})
}

func (o *Outbox) send(address string, n core.Notice) error {
	m := mail.NewMsg(mail.WithNoDefaultUserAgent())
	if err := errors.Join(m.From(o.config.From), m.To(address)); err != nil {
		return err
	}

	m.Subject(strings.Join(strings.Fields(n.Subject), " "))
	m.SetGenHeader("Auto-Submitted", "auto-generated")
	m.SetDate()
	m.SetMessageID()
	m.SetBodyString(mail.TypeTextPlain, n.Text)

	for try := 0; ; try++ {
		last := o.closed() || try == len(o.config.Retries)

		err := o.try(m)
		if err == nil || last || permanent(err) {
			return err
		}

		o.config.Log.Warn("cannot send email; will retry", "to", address, "error", err)

		select {
		case <-time.After(o.config.Retries[try]):
		case <-o.closing:
		}
	}
}

func (o *Outbox) try(m *mail.Msg) error {
	o.sending <- struct{}{}
	defer func() { <-o.sending }()

	ctx, cancel := context.WithTimeout(o.ctx, sendTimeout)
	defer cancel()

	return o.deliver(ctx, m)
}

func (o *Outbox) closed() bool {
	select {
	case <-o.closing:
		return true
	default:
		return false
	}
}

// Close tries all waiting messages once more, for a few seconds at most.
func (o *Outbox) Close() error {
	defer o.abort()

	o.mu.Lock()
	if !o.closed() {
		close(o.closing)
	}
	o.mu.Unlock()

	done := make(chan struct{})

	go func() {
		o.work.Wait()
		close(done)
	}()

	select {
	case <-done:
		return nil
	case <-time.After(closeGrace):
		return core.Errorf(core.Unavailable, "the SMTP server does not respond; %s not sent", core.Plural(len(o.waiting), "email"))
	}
}
