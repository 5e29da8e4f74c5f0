package sandbox

import (
	"os"
	"os/exec"
	"syscall"

	"github.com/mcphub/mcphub/internal/engine/sandbox/jobobject"
)

// Process is a process in a sandbox.
type Process struct{ *jobobject.Process }

// Init does nothing on this system.
func Init() {}

// Start starts a process with the given files as stdin, stdout and stderr. After an error, nothing runs; errors that
// wrap ErrUnsupported say what the machine lacks.
func Start(s *Spec, in, out, errs *os.File) (*Process, error) {
	spec, err := s.validateOutsideLinux("windows", "a job object and a restricted token cannot do that")
	if err != nil {
		return nil, err
	}

	cmd := exec.Command(spec.Command, spec.Args...)
	cmd.Dir, cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = spec.Dir, spec.Env, in, out, errs
	l := spec.Limits

	p, err := jobobject.Start(cmd, jobobject.Limits{Memory: uint64(l.Memory), Pids: uint32(l.Pids), CPUs: l.CPUs})
	if err != nil {
		return nil, err
	}

	return &Process{p}, nil
}

// Signal ends the process, since Windows has no signals.
func (p *Process) Signal(syscall.Signal) { p.Kill() }
