package securitycmd

import (
	"path/filepath"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
)

// applyExceptions applies the exceptions of the user and of the current project. Exceptions in a scanned directory outside the
// project belong to the publisher: they are shown, but do not change the result.
func (o *scanOptions) applyExceptions(r *findings.Report, arg string) error {
	project, err := o.Project(o.global)
	if err != nil {
		return err
	}

	personal, err := recalls.ReadExceptions(o.Machine(), store.Project{}, o.Now())
	if err != nil {
		return err
	}

	all, err := recalls.ReadExceptions(o.Machine(), project, o.Now())
	if err != nil {
		return err
	}

	dir := o.directory(arg)
	if dir == "" {
		r.Accept(all, o.Now())
		return o.logAccepted(r)
	}

	declared, err := recalls.ReadExceptionsFile(filepath.Join(dir, findings.ExceptionsFile), findings.ByPublisher, o.Now())
	if err != nil {
		o.IO.Warnf("%v", err)
	}

	r.Accept(append(all, declared...), o.Now())

	if n := recalls.DistrustProject(r, personal, o.Now()); n > 0 {
		o.IO.Warnf("%s in this project accepts %s. For the users of the server, that changes nothing", findings.ExceptionsFile, core.Plural(n, "finding"))
	}

	return o.logAccepted(r)
}

func (o *scanOptions) logAccepted(r *findings.Report) error {
	for _, f := range r.Findings() {
		if f.Exception == nil || f.Counts() {
			continue
		}

		if err := o.Admission().LogException(r.Name, r.Version, f.Where(), f.Exception); err != nil {
			return err
		}
	}

	return nil
}

// adviseException shows how to accept the first finding that fails a scan.
func (o *scanOptions) adviseException(r *findings.Report, level core.Risk) error {
	failing := r.Failing(level)
	if len(failing) == 0 || o.JSON || o.sarif {
		return nil
	}

	home, err := o.Store()
	if err != nil {
		return err
	}

	project, err := o.Project(o.global)
	if err != nil {
		return err
	}

	if failing[0].Malicious { // A project may be an untrusted clone, so only the user's own file accepts a sign of malice.
		project = home.Global()
	}

	file := recalls.ExceptionsFileOf(home, project)

	o.IO.Printf("\nTo accept a finding that you have checked, add an exception to %s:\n", file)
	o.IO.Printf("  %s\n", findings.ExceptionFor(failing[0], o.Now()).ToPaste(file))

	return nil
}
