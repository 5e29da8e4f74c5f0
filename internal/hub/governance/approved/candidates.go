package approved

import (
	"context"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
)

// candidate is a server that exported settings have, unless a rule refuses it.
type candidate struct {
	server   string
	versions []string // A version is "" for the latest, or if the server has none.
	until    string
	own      bool // The exporting authority has named it, so the notes of the export may name it, too.
}

// candidates are the approvals and exceptions for an export, and the names of those that a file cannot have.
type candidates struct {
	list     []candidate
	forTeams []string
	patterns []string
}

// candidatesOf returns what the first judge has approved or excepted, and what the others have that require approvals.
func (s *Service) candidatesOf(ctx context.Context, judges Judges, teamIDs []string) (*candidates, error) {
	all := &candidates{}

	for i, j := range judges {
		own := i == 0
		if !own && !j.parts.RequiresApproval() {
			continue
		}

		rows, err := entryTable(s).List(ctx, j.Authority.Key)
		if err != nil {
			return nil, err
		}

		for _, row := range rows {
			if !row.Value.approval().Expired(s.Now()) {
				all.addApproval(&row.Value, teamIDs, own)
			}
		}

		for _, e := range j.rules.AllExceptions() {
			if e.Rule == proof.RuleApproval && !e.Expired(s.Now()) {
				all.addException(e, own)
			}
		}
	}

	return all, nil
}

func (all *candidates) addApproval(e *entry, teamIDs []string, own bool) {
	if !e.isFor(teamIDs) {
		if own {
			all.forTeams = append(all.forTeams, e.Server)
		}

		return
	}

	versions, _ := core.First(e.Versions, exportedVersions) // The notes of the export mention this limit.
	if e.Version == "" {
		versions = []string{""}
	}

	all.list = append(all.list, candidate{server: e.Server, versions: versions, until: e.Until, own: own})
}

func (all *candidates) addException(e proof.Exception, own bool) {
	if !strings.Contains(e.Server, "*") && !strings.HasPrefix(e.Server, "link:") {
		all.list = append(all.list, candidate{server: e.Server, versions: []string{e.Version}, until: e.Until, own: own})
	} else if own {
		all.patterns = append(all.patterns, e.Server)
	}
}
