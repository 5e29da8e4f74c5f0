package auditlog

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/core/retry"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

// SendTime is how long a receiver may take for one batch of events.
const SendTime = 30 * time.Second

// Folder is a directory, or a prefix in object storage.
type Folder interface {
	io.Closer

	// Put stores what write writes, or nothing if it fails.
	Put(ctx context.Context, name string, write func(io.Writer) error) error
}

// Stream sends all events to one receiver, in order. It advances only after the receiver confirms a batch, so an outage on either
// side may repeat events but never loses any.
type Stream struct {
	Product
	To *url.URL // To is a result of ParseReceiver.

	Authorization string // The Authorization header for an HTTP receiver, or "".
	HTTP          *http.Client
	OpenFolder    func(ctx context.Context, address string) (Folder, error)

	// Withheld is called after the receiver got a placeholder for an event that it refuses.
	Withheld func(ctx context.Context, e core.Event) error

	progress progress
}

// ParseReceiver parses the address of a receiver. Its errors do not repeat the address, which may contain a password.
func ParseReceiver(address string) (*url.URL, error) {
	u, err := url.Parse(address)
	if err == nil && u.Scheme == "file" && u.Path != "" {
		return u, nil
	}

	if err == nil && u.Hostname() != "" {
		switch u.Scheme {
		case "s3", "http", "https", "syslog", "syslog+tls":
			return u, nil
		}
	}

	return nil, core.Errorf(core.Invalid, "an address in audit-stream is not supported").
		WithHint("use https://HOST/PATH, syslog://HOST:PORT, syslog+tls://HOST:PORT, s3://BUCKET/PREFIX?region=REGION, or file:///DIR")
}

// Name returns the name of the stream's follower. It ignores the URL's password and query, so that changing them keeps the
// stream's position in the log.
func (s *Stream) Name() string {
	sum := digest.SHA256([]byte(s.To.Scheme + "://" + s.To.Host + s.To.Path))
	return "audit-stream." + s.To.Scheme + "." + sum[len(sum)-8:]
}

// AddJobs registers the follower. It begins with the oldest event that the hub has.
func (s *Stream) AddJobs(r *jobs.Runner) { r.Follow(jobs.Follower{Name: s.Name(), Handle: s.send}) }

// deliver makes one attempt.
func (s *Stream) deliver(ctx context.Context, events []core.Event) error {
	ctx, cancel := context.WithTimeout(ctx, SendTime)
	defer cancel()

	switch s.To.Scheme {
	case "http", "https":
		return s.post(ctx, events)
	case "s3", "file":
		return s.store(ctx, events)
	}

	return s.syslog(ctx, events)
}

func (s *Stream) lines(events []core.Event) (text []byte) {
	for _, e := range events {
		text = append(append(text, s.OCSF(e)...), '\n')
	}

	return text
}

func (s *Stream) post(ctx context.Context, events []core.Event) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, s.To.String(), bytes.NewReader(s.lines(events)))
	if err != nil {
		return s.deliveryError(err)
	}

	r.Header.Set("Content-Type", "application/x-ndjson")

	if s.Authorization != "" {
		r.Header.Set("Authorization", s.Authorization)
	}

	// Do not follow redirects. A redirect turns the POST into a GET, whose success would be mistaken for a delivery.
	client := *s.HTTP
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

	answer, err := client.Do(r)
	if err != nil {
		return s.deliveryError(err)
	}
	defer answer.Body.Close()

	if answer.StatusCode/100 == 2 {
		return nil
	}

	failure := s.deliveryError(fmt.Errorf("it answered with the status %d", answer.StatusCode))

	switch answer.StatusCode {
	case http.StatusTooManyRequests:
		return retry.Busy(answer, failure)
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		return refusedContent{failure}
	}

	return failure
}

// store names a file after its first event, so that a repeated batch replaces it.
func (s *Stream) store(ctx context.Context, events []core.Event) error {
	folder, err := s.OpenFolder(ctx, s.To.String())
	if err != nil {
		return err
	}
	defer folder.Close()

	name := fmt.Sprintf("mcphub-audit-%s-%012d.jsonl", events[0].At.UTC().Format("20060102T150405Z"), events[0].Seq)

	return folder.Put(ctx, name, func(w io.Writer) error {
		_, err := w.Write(s.lines(events))
		return err
	})
}

// deliveryError wraps a delivery error. It names only the host, because some receivers have a secret in the URL's path or query.
func (s *Stream) deliveryError(err error) error {
	if request, ok := err.(*url.Error); ok {
		err = request.Err
	}

	return core.Errorf(core.Unavailable, "%s did not take the audit log: %v", s.To.Host, err).WithHint("the hub keeps the events, and tries again")
}
