package app

import (
	"errors"
	"io"
	"log/slog"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app/config"
)

// NewLog returns a log with the configured level and format.
func NewLog(c *config.Config, out io.Writer) (*slog.Logger, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(c.LogLevel)); err != nil {
		return nil, core.Errorf(core.Invalid, "unknown log-level %q: use debug, info, warn or error", c.LogLevel)
	}

	hide := c.Redactor()
	opts := &slog.HandlerOptions{
		Level:       level,
		ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr { return withoutSecrets(withCause(a), hide) },
	}

	switch c.LogFormat {
	case "text":
		return slog.New(slog.NewTextHandler(out, opts)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(out, opts)), nil
	}

	return nil, core.Errorf(core.Invalid, "unknown log-format %q: use text or json", c.LogFormat)
}

// withoutSecrets masks the secrets in a value or a message. A value without any keeps its type.
func withoutSecrets(a slog.Attr, hide func(string) string) slog.Attr {
	if kind := a.Value.Kind(); kind != slog.KindString && kind != slog.KindAny {
		return a
	}

	text := a.Value.String()
	if safe := hide(text); safe != text {
		return slog.String(a.Key, safe)
	}

	return a
}

// withCause adds the cause to the errors in the log.
func withCause(a slog.Attr) slog.Attr {
	if a.Key != "error" {
		return a
	}

	if err, ok := a.Value.Any().(error); ok && CauseOf(err) != "" {
		return slog.String(a.Key, err.Error()+": "+CauseOf(err))
	}

	return a
}

// CauseOf returns the details of a failing dependency, such as its address. Visitors never see them, but operators need
// them.
func CauseOf(err error) string {
	var e *core.Error
	if !errors.As(err, &e) || e.Kind != core.Unavailable || e.Err == nil || strings.Contains(err.Error(), e.Err.Error()) {
		return ""
	}

	lines := strings.Split(e.Err.Error(), "\n\t") // pgx writes a line for each attempt, with and without TLS.

	return strings.Join(slices.Compact(lines), " ")
}
