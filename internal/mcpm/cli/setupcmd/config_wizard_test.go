package setupcmd

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
)

// asked is a server with all kinds of inputs, some with stored values.
func asked(t *testing.T, in io.Reader) (*configOptions, *server) {
	t.Helper()
	dir := t.TempDir()

	name, err := core.ParseName("@acme/asker")
	if err != nil {
		t.Fatal(err)
	}

	o := &configOptions{App: app.NewApp(&app.Env{
		IO: &term.IO{In: in, Out: io.Discard, Err: io.Discard, Verbosity: -1}, Dir: dir, UserHome: dir,
		Getenv: func(k string) string { return map[string]string{"CITY": "Linz"}[k] },
	})}

	return o, &server{name: name, project: store.Project{Dir: dir}, inputs: []values.Input{
		{Name: "TOKEN", Input: manifest.Input{Required: true, Secret: true}},
		{Name: "CITY", Input: manifest.Input{Default: "Graz"}, FromEnv: true},
		{Name: "PORT", Input: manifest.Input{Type: "number"}},
		{Name: "UNITS", Input: manifest.Input{Choices: []string{"metric", "imperial"}, Default: "imperial"}},
	}, stored: map[string]store.Value{"TOKEN": {Kept: "keychain"}, "PORT": {Text: "80", Plain: true}}}
}

// keys types into the form after it is ready, like a user.
func keys(t *testing.T, presses ...string) io.Reader {
	r, w := io.Pipe()

	go func() {
		for _, k := range presses {
			time.Sleep(150 * time.Millisecond)

			if _, err := io.WriteString(w, k); err != nil {
				return
			}
		}
	}()

	t.Cleanup(func() { r.Close(); w.Close() })

	return r
}

func TestForm(t *testing.T) {
	// The form listens for signals. The goroutine that delivers them must start outside of synctest, because it never ends.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	signal.Stop(signals)

	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute) // The timers of the cursor must end before the test does.

		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		// The user keeps the token and the city, corrects an invalid port, and selects the next choice.
		o, s := asked(t, keys(t, "\r", "\r", "x", "\r", "\x7f", "81", "\r", "j", "\r"))

		answers := o.questions(s)
		if err := o.form(ctx, s, answers); err != nil {
			t.Fatal(err)
		}

		set, unset, err := o.changes(s, answers)
		if diff := cmp.Diff(map[string]string{"PORT": "8081", "UNITS": "metric"}, set); diff != "" || len(unset) != 0 || err != nil {
			t.Errorf("%s%v %v", diff, unset, err)
		}

		o, s = asked(t, keys(t, "a", "\x03"))
		if err := o.form(ctx, s, o.questions(s)); !errors.Is(err, context.Canceled) {
			t.Errorf("Ctrl-C: %v", err)
		}
	})
}

// TestChanges: a cleared value is removed unless it is global, and unchanged values are not stored again.
func TestChanges(t *testing.T) {
	o, s := asked(t, nil)
	s.inputs = append(s.inputs, values.Input{Name: "ROOT", Input: manifest.Input{Type: "filepath"}}, values.Input{Name: "SHARED"})

	s.stored["SHARED"] = store.Value{Text: "all", Plain: true, Global: true}
	for _, c := range []struct {
		typed map[string]string
		set   map[string]string
		unset []string
	}{
		{nil, map[string]string{}, nil},
		{map[string]string{"PORT": " "}, map[string]string{}, []string{"PORT"}},
		{map[string]string{"SHARED": ""}, map[string]string{}, nil},
		{map[string]string{"SHARED": "mine", "TOKEN": " x "}, map[string]string{"SHARED": "mine", "TOKEN": " x "}, nil},
		{map[string]string{"ROOT": "~"}, map[string]string{"ROOT": o.Dir}, nil},
		{map[string]string{"ROOT": "."}, map[string]string{"ROOT": o.Dir}, nil},
	} {
		answers := o.questions(s)
		for _, a := range answers {
			if v, there := c.typed[a.in.Name]; there {
				a.now = v
			}
		}

		set, unset, err := o.changes(s, answers)
		if diff := cmp.Diff(c.set, set); diff != "" || !slices.Equal(unset, c.unset) || err != nil {
			t.Errorf("%v: %s%v %v", c.typed, diff, unset, err)
		}
	}
}

func TestHeading(t *testing.T) {
	o, s := asked(t, nil)

	want := []string{"TOKEN (secret, leave empty to keep the current one)", "CITY (overridden by your environment)", "PORT (number)", "UNITS"}
	for i, in := range s.inputs {
		if got := o.heading(s, in); got != want[i] {
			t.Errorf("%q, want %q", got, want[i])
		}
	}

	if got := o.heading(s, values.Input{Name: "A\x1b[2J", Input: manifest.Input{Required: true, Type: "filepath"}}); got != "A (required, file or directory)" {
		t.Errorf("%q", got)
	}

	if _, err := os.Stat(filepath.Join(o.Dir, ".mcpm")); err == nil {
		t.Error("asking made files")
	}
}
