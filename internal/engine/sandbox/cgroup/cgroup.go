// Package cgroup limits what all processes of a sandbox use together, with a control group (cgroup v2,
// Documentation/admin-guide/cgroup-v2.rst). It needs a directory of the hierarchy that is delegated to the user, as
// systemd does at login.
package cgroup

import "errors"

// ErrUnavailable is wrapped by errors about a machine on which no control group can be created.
var ErrUnavailable = errors.New("no control group is delegated")

// Limits apply to all processes of a group together. 0 is no limit.
type Limits struct {
	Memory int64 // Memory is in bytes, without the cache of files; swap is disabled.
	Pids   int   // Pids limits the number of processes and threads.
	CPUs   int   // CPUs limits the processor time, in processors.
}
