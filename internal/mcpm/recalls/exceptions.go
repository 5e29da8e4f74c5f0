package recalls

import (
	"path/filepath"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
)

// exceptionsVariable names a file that an organization gives to all its projects.
const exceptionsVariable = "MCPM_EXCEPTIONS"

// ReadExceptions returns the exceptions of a project, of the user, and of the file in MCPM_EXCEPTIONS. If one file is invalid, none applies.
func ReadExceptions(m store.Machine, p store.Project, now time.Time) (all []findings.Exception, err error) {
	h, err := m.Home()
	if err != nil {
		return nil, err
	}

	var files []string
	if !p.Global && p.Dir != "" {
		files = []string{filepath.Join(p.Dir, findings.ExceptionsFile), filepath.Join(p.Owner().Dir, findings.ExceptionsFile)}
	}

	shared := m.Getenv(exceptionsVariable)

	for _, file := range slices.Compact(append(files, filepath.Join(h.Dir, findings.ExceptionsFile), shared)) {
		if file == "" {
			continue
		}

		list, err := ReadExceptionsFile(file, findings.ByUser, now)
		if err != nil {
			return nil, err
		}

		if list == nil && file == shared {
			return nil, core.Errorf(core.Invalid, "%s names %s, which does not exist", exceptionsVariable, file)
		}

		all = append(all, list...)
	}

	return all, nil
}

// ReadExceptionsFile reads one file of exceptions. It returns nil if there is no such file.
func ReadExceptionsFile(file string, source findings.Source, now time.Time) ([]findings.Exception, error) {
	data, err := store.ReadFile(file, findings.MaxExceptionsFile)
	if data == nil {
		return nil, err
	}

	list, err := findings.ParseExceptions(file, data, source, now)

	return append([]findings.Exception{}, list...), err
}

// Label returns the affected package, or "" if the finding is about the server itself.
func (f *Finding) Label() string {
	if f.Package == nil {
		return ""
	}

	return osv.Label(f.Package.Ecosystem, f.Package.Name, f.Package.Version)
}

// CoveredBy reports whether an exception is about the finding, whatever its expiry.
func (f *Finding) CoveredBy(e *findings.Exception) bool {
	return e.CoversAdvisory(f.Server.String(), f.Label(), f.Names(), f.Recalls()) ||
		e.CoversAdvisory(f.Locked.Of(f.Server).String(), f.Label(), f.Names(), f.Recalls())
}

// accept moves the findings that have an exception to r.Accepted. No exception can accept a recall of the server itself.
func (a *Auditor) accept(r *Result, hubs []string) {
	if a.Now == nil {
		return
	}

	var open []Finding

	for _, f := range r.Findings {
		for i := range a.Exceptions {
			if e := &a.Exceptions[i]; f.CoveredBy(e) && (f.Exception == nil || f.Exception.Expired(a.Now())) {
				f.Exception = e
			}
		}

		if f.Exception == nil || f.Exception.Expired(a.Now()) {
			if e := a.acceptedByHubs(&f, hubs); e != nil {
				f.Exception = e
			}
		}

		if f.Exception != nil && !f.Exception.Expired(a.Now()) {
			r.Accepted = append(r.Accepted, f)
		} else {
			open = append(open, f)
		}
	}

	r.Findings = open
}

// acceptedByHubs returns an exception if the operator of each hub that reports a finding has accepted it. One hub cannot overrule
// another, since a lockfile can name any hub.
func (a *Auditor) acceptedByHubs(f *Finding, hubs []string) (accepted *findings.Exception) {
	for _, url := range hubs {
		if url == OSV || !a.hubReports(url, f) {
			continue
		}

		s := a.source(url)
		if s.state == nil {
			s.state = new(s.State())
		}

		i := slices.IndexFunc(s.state.List.Exceptions, func(e osv.Exception) bool {
			mine := len(e.For) == 0 || slices.Contains(e.For, f.Locked.Of(f.Server).String()) || slices.Contains(e.For, osv.SealedName(f.Locked.Manifest))
			return mine && !e.Expired(a.Now()) && f.CoveredBy(&e.Exception)
		})
		if i < 0 {
			return nil
		}

		accepted = &s.state.List.Exceptions[i].Exception
		accepted.Source = findings.ByOperator
	}

	return accepted
}

// hubReports reports whether a hub has a record with one of the names of a finding.
func (a *Auditor) hubReports(url string, f *Finding) bool {
	if f.Package == nil {
		return url == f.Hub
	}

	return slices.ContainsFunc(a.About([]string{url}, f.Package.Ecosystem, f.Package.Name), func(r osv.Record) bool {
		return slices.Contains(f.Names(), r.ID) && r.Affects(f.Package.Version)
	})
}
