package web

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// logPageSize is how many entries the page of the log shows.
const logPageSize = 50

// TrustPages show the transparency log.
type TrustPages struct {
	*view.Site

	Notary *notary.Service
}

// Routes implements view.Feature.
func (s *TrustPages) Routes(mux view.Router) {
	mux.HandleFunc("GET /security/log", s.Page(s.transparencyLog))
}

func noNotary() error { return core.Errorf(core.NotFound, "this hub has no transparency log") }

type logView struct {
	*ui.Frame
	Root       *proof.Root
	Checkpoint *proof.Checkpoint
	Witnesses  []logWitness
	Entries    []logEntry // Entries starts with the newest entry.
	Older      int64      // Older is the index before the last row, or -1.
}

type logWitness struct {
	Key      proof.NoteKey
	Cosigned bool
}

type logEntry struct {
	proof.Entry
	Index int64
}

// Summary returns the details that the other columns do not show.
func (e logEntry) Summary() string {
	if e.Manifest != "" {
		return "manifest " + e.Manifest[:min(len(e.Manifest), 19)] // This shortens a digest, not a list.
	}

	var parts []string

	for _, name := range slices.Sorted(maps.Keys(e.Details)) {
		if name != "advisory" {
			parts = append(parts, name+" "+e.Details[name])
		}
	}

	return strings.Join(parts, ", ")
}

// transparencyLog shows the public log, up to the entry in the query.
func (s *TrustPages) transparencyLog(w http.ResponseWriter, r *http.Request) (err error) {
	if s.Notary == nil {
		return noNotary()
	}

	ctx := r.Context()
	v := &logView{Frame: s.Frame(r, "Transparency log", "Every change that affects what people install from this hub.", "/security/log")}
	v.Section = "security"

	if v.Root, _, err = s.Notary.Roots(ctx); err != nil {
		return err
	}

	if v.Checkpoint, err = s.Notary.Checkpoint(ctx); err != nil {
		return err
	}

	for _, witness := range s.Notary.Witnesses {
		_, cosigned := v.Checkpoint.CosignedBy(witness.Key)
		v.Witnesses = append(v.Witnesses, logWitness{witness.Key, cosigned})
	}

	last := v.Checkpoint.Tree.N - 1
	if asked, err := strconv.ParseInt(r.URL.Query().Get("entry"), 10, 64); err == nil && asked >= 0 {
		last = min(last, asked)
	}

	v.Older = max(last-logPageSize, -1)

	for index := v.Older + 1; index <= last; {
		entries, err := s.Notary.Entries(ctx, core.Actor{}, false, index)
		if err != nil || len(entries) == 0 {
			return core.Errorf(core.Unavailable, "cannot read the transparency log").WithCause(err)
		}

		for _, text := range entries[:min(int64(len(entries)), last+1-index)] { //nolint:gocritic // The rest is on the page of newer entries.
			e := logEntry{Index: index}
			if err := json.Unmarshal(text, &e.Entry); err != nil {
				return err
			}

			v.Entries = append(v.Entries, e)
			index++
		}
	}

	slices.Reverse(v.Entries)

	return s.Show(w, r, http.StatusOK, logPage(v))
}
