// Package doctor finds problems that keep servers from working on this machine, and repairs some of them.
package doctor

import (
	"context"
	"net/http"
	"time"

	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/admission"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
	"github.com/mcphub/mcphub/internal/mcpm/managed"
	"github.com/mcphub/mcphub/internal/mcpm/valuestore"
)

// Doctor checks this machine and its hubs. The functions are called by the checks, which run at the same time and have time limits.
type Doctor struct {
	store.Machine
	OS        string // OS is a value of GOOS.
	Exe       string // Exe is the absolute path of this program.
	Version   string
	UserAgent string
	HTTP      *http.Client // HTTP is nil for the default client.
	Now       func() time.Time
	Report    progress.Reporter

	Installer *installer.Installer
	Values    *valuestore.Store
	Managed   *managed.Manager
	Admission *admission.Checker

	Registrar     func(dryRun bool) (*hostconfig.Registrar, error)
	Follow        func(ctx context.Context, dir string) error // Follow gives a moved project what is stored for its former path.
	WithoutHub    func() bool
	LockedHub     func() string // LockedHub returns the hub that the lockfile uses, or "".
	LinuxProgram  func(context.Context) ([]byte, error)
	UpdateNotices func() string // UpdateNotices says whether mcpm looks for newer versions of itself.
}

// Check runs all checks, and changes nothing.
func (d *Doctor) Check(ctx context.Context) []Finding {
	return askAll(ctx, d.probes())
}

// Reading the store can take longer than running a program.
const (
	shortTimeout = 6 * time.Second
	longTimeout  = 60 * time.Second
)

func (d *Doctor) probes() []probe {
	return []probe{
		{"registry", shortTimeout, d.registries},
		{"runtimes", shortTimeout, d.runtimes},
		{"containers", shortTimeout, d.engines},
		{"sandbox", longTimeout, d.sandbox},
		{"hosts", shortTimeout, d.hosts},
		{"store", longTimeout, d.store},
		{"options", shortTimeout, d.options},
		{"permissions", longTimeout, d.proposals},
		{"recalls", longTimeout, d.recalls},
		{"managed", shortTimeout, d.managed},
		{"secrets", longTimeout, d.findPlaceholders},
		{"PATH", shortTimeout, d.path},
		{"privacy", shortTimeout, d.privacy},
	}
}

// Count counts the findings by their status, and those that Repair can solve.
func Count(found []Finding) (problems, notices, fixable int) {
	for _, f := range found {
		switch f.Status {
		case Problem:
			problems++
		case Notice:
			notices++
		}

		if f.Fix != "" {
			fixable++
		}
	}

	return problems, notices, fixable
}
