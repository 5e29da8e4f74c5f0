package launcher

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
)

// grantPoll says how often mcpm looks whether a port may be published by now.
const grantPoll = time.Second

// controlPorts lead to programs through which a client can take over the machine.
var controlPorts = []string{
	"22", "23", "3389", "5900", "5901", "5902", "6000", "6010", "6011", // Shells, remote desktops, and X11.
	"2375", "2376", "2377", "4243", "2379", "2380", "10250", "16509", // Docker, etcd, the kubelet, and libvirt.
	"9229", // The debugger of Node.js.
}

// portUse is the last connection of a server to a port of localhost.
type portUse struct {
	at        time.Time
	allowed   bool
	mentioned bool // A result has named the command that allows it.
}

// isControlPort reports whether a port of localhost would let a server take over the machine. mcpm never proposes such a port, but
// users can still allow it.
func (ln *Launcher) isControlPort(port string) bool {
	return slices.Contains(controlPorts, port) || slices.ContainsFunc([]string{"DOCKER_HOST", "CONTAINER_HOST"}, func(name string) bool {
		u, err := url.Parse(ln.Getenv(name))
		return err == nil && u.Port() == port
	})
}

// isPortFree reports whether it is certain that no program of the machine listens on a port of localhost.
func isPortFree(port string) bool {
	n, _ := strconv.ParseUint(port, 10, 16)
	addrs, err := egress.Listening(uint16(n))

	return err == nil && len(addrs) == 0
}

// permitsLocal is permits for localhost, which is one permission for its name and both of its addresses.
func (sv *Supervisor) permitsLocal(named egress.Denial) bool {
	d := egress.Denial{Host: "localhost", Port: named.Port, Missing: "localhost:" + named.Port}
	client := sv.in.Client
	rule := "net=" + d.Missing

	allowed := sv.isGranted(d) || sv.isGranted(named)
	if client == nil {
		return allowed
	}

	if !allowed && (sv.ln.isControlPort(d.Port) || isPortFree(d.Port)) {
		return false
	}

	command := sv.in.allowCommand(rule)
	asks := !allowed && client.Ready() && sv.mayAsk(rule)

	sv.mu.Lock()
	before, known := sv.ports[d.Port]
	sv.mu.Unlock()

	refusedBefore := known && !before.allowed
	asksFirstTime := asks && !before.mentioned

	if refusedBefore && (allowed || asksFirstTime) {
		client.Mention(command, "") // The earlier refusal is out of date.
	}

	if asks {
		sv.usePort(d.Port, before) // The call may fail before the user has answered.

		// A server that probes ports gives up within a second, before the user can answer. mcpm does not repeat the call, since it may
		// have had an effect, so the result explains the delay.
		if !before.mentioned {
			client.Mention(command, "mcpm held a connection to "+d.Missing+" while it asked the user for permission. "+
				"If the server did not wait for that, call the tool again.")
		}

		allowed = sv.askForHost(d)
	}

	unanswered := asks && sv.mayAsk(rule)

	sv.usePort(d.Port, portUse{allowed: allowed, mentioned: before.mentioned || unanswered})

	switch {
	case unanswered && !before.mentioned: // Many servers report a refused connection in a result that is not an error.
		sv.postpone(rule, sv.hostQuestion(rule), "blocked a connection to "+d.Missing)
	case asks && !allowed && !unanswered:
		client.Mention(command, "")
	}

	return allowed
}

// usePort records a connection at this moment.
func (sv *Supervisor) usePort(port string, use portUse) {
	sv.mu.Lock()
	defer sv.mu.Unlock()

	if _, known := sv.ports[port]; known || len(sv.ports) < maxCandidates {
		use.at = time.Now()
		sv.ports[port] = use
	}
}

// postpone keeps a question that the client could not ask, and names the command in the next result.
func (sv *Supervisor) postpone(permission, question, refusal string) {
	command := sv.in.allowCommand(permission)
	sv.in.Client.Mention(command, "mcpm "+refusal+". To allow it, the user can run: "+command)
	sv.keepQuestion(permission, question)
}

func (sv *Supervisor) keepQuestion(permission, question string) {
	sv.mu.Lock()
	defer sv.mu.Unlock()

	if len(sv.postponed) < maxQuestions {
		sv.postponed = append(sv.postponed, Need{Permission: permission, Question: question})
	}
}

// Postponed returns an unanswered question about a port or a page, or an empty Need. It is for clients that can only receive questions as
// the result of a call.
func (sv *Supervisor) Postponed() Need {
	sv.mu.Lock()
	list := slices.Clone(sv.postponed)
	sv.mu.Unlock()

	for _, n := range list {
		if sv.mayAsk(n.Permission) && !sv.hasGrant(n.Permission) {
			return n
		}
	}

	return Need{}
}

func (sv *Supervisor) hasGrant(permission string) bool {
	sv.mu.Lock()
	defer sv.mu.Unlock()

	return slices.Contains(sv.grants(), permission)
}

// listening waits until the user lets other programs reach a port of the server, or the server ends.
func (sv *Supervisor) listening(ctx context.Context, l sandbox.Listener) bool {
	client := sv.in.Client
	permission := "listen=" + strconv.Itoa(l.Port)

	for raised := false; !sv.hasGrant(permission); {
		if !raised && (client == nil || client.Ready()) {
			raised = true

			sv.askToPublish(l, permission)

			continue
		}

		select {
		case <-ctx.Done():
			return false
		case <-time.After(grantPoll): // Poll, because mcpm allow runs in another process.
		}
	}

	if client != nil {
		client.Mention(sv.in.allowCommand(permission), "")
	}

	return true
}

func (sv *Supervisor) askToPublish(l sandbox.Listener, permission string) {
	port := strconv.Itoa(l.Port)
	command := sv.in.allowCommand(permission)
	if sv.in.Name == "" || sv.ln.isControlPort(port) || sv.ln.mustNotAsk(sv.in, permission) {
		return
	}

	if !l.Internal && !isPortFree(port) {
		sv.unpublished(l.Port, syscall.EADDRINUSE)
		return
	}

	sv.asking.Lock()
	defer sv.asking.Unlock()

	if !l.Internal && sv.mayAsk(permission) {
		question := fmt.Sprintf("%s listens on localhost:%s. May programs on this machine, and pages in your browser, connect to it?", sv.in.Name, port)
		if answer := sv.in.Client.Ask(question); answer != "" {
			sv.Decide(permission, answer)
			return
		}

		refusal := "did not let other programs connect to the server at localhost:" + port
		sv.in.Client.Refused(refusal, command)
		sv.postpone(permission, question, refusal)
	}

	sv.ln.Report.Notef("mcpm: %s listens on localhost:%s, which only its sandbox reaches. To open it for this machine: %s\n", sv.in.Name, port, command)
}

// unpublished reports that a port of the server could not be opened for other programs.
func (sv *Supervisor) unpublished(port int, err error) {
	reason := err.Error()
	if errors.Is(err, syscall.EADDRINUSE) {
		reason = "another program uses this port. End that program and restart the server, or give the server another port"
	}

	text := fmt.Sprintf("cannot open localhost:%d for %s: %s", port, sv.in.Name, reason)
	sv.ln.Report.Warnf("%s", text)

	if sv.in.Client != nil {
		sv.in.Client.Mention(strconv.Itoa(port), "mcpm "+text+".")
	}
}
