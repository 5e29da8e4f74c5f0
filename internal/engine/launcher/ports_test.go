//go:build linux

package launcher

import (
	"context"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// portOfProgram returns the port of a program on this machine.
func portOfProgram(t *testing.T) int {
	t.Helper()

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { l.Close() })

	return l.Addr().(*net.TCPAddr).Port
}

func supervisorFor(t *testing.T, who Client, env map[string]string) *Supervisor {
	t.Helper()

	h := store.Home{Dir: t.TempDir()}
	machine := store.Machine{Home: func() (store.Home, error) { return h, nil }, Getenv: func(name string) string { return env[name] }}
	in := &Installed{Name: "acme/db", Project: store.Project{Dir: t.TempDir()}, Locked: &store.Locked{Registry: "http://hub"}, Client: who}

	return (&Launcher{Machine: machine, Report: progress.Silent}).Supervise(in, &Launched{Server: &transport.Server{Sandbox: &sandbox.Spec{}}})
}

func connectionTo(host string, port int) egress.Denial {
	return egress.Denial{Host: host, Port: strconv.Itoa(port), Missing: net.JoinHostPort(host, strconv.Itoa(port))}
}

func TestPermitsLocal(t *testing.T) {
	port, engine := portOfProgram(t), portOfProgram(t)
	who := &person{says: Once, starting: true}
	sv := supervisorFor(t, who, map[string]string{"DOCKER_HOST": "tcp://127.0.0.1:" + strconv.Itoa(engine)})

	if sv.permits(connectionTo("127.0.0.1", port)) || who.asked > 0 {
		t.Error("the user was asked before the session began")
	}

	failure := Failure{Message: "not connected", Begun: time.Now()}
	if need := sv.Lacks(failure); need.Permission != "net=localhost:"+strconv.Itoa(port) {
		t.Errorf("a server that only connects when it starts lacks %+v", need)
	}

	who.starting = false

	if sv.permits(connectionTo("localhost", engine)) || sv.permits(connectionTo("localhost", 1)) || who.asked > 0 {
		t.Error("the user was asked about a container engine, or a port without a program")
	}

	for _, host := range []string{"127.0.0.1", "::1", "localhost"} {
		if !sv.permits(connectionTo(host, port)) || who.asked != 1 {
			t.Errorf("%s is refused, or the user was asked %d times", host, who.asked)
		}
	}

	if text, _ := who.mentioned.Load().(string); !strings.Contains(text, "call the tool again") {
		t.Errorf("about the connection that had to wait, the result says %q", text)
	}

	if need := sv.Lacks(failure); need.Permission != "" {
		t.Errorf("after a yes, it lacks %+v", need)
	}
}

func TestListening(t *testing.T) {
	ended, end := context.WithCancel(t.Context())
	end()

	for name, tt := range map[string]struct {
		listener  sandbox.Listener
		says      Answer
		asked     int
		published bool
		mentioned string
	}{
		"yes":        {listener: sandbox.Listener{Port: 1}, says: Once, asked: 1, published: true},
		"no":         {listener: sandbox.Listener{Port: 1}, says: No, asked: 1},
		"cannot ask": {listener: sandbox.Listener{Port: 1}, asked: 1, mentioned: "mcpm allow acme/db listen=1"},
		"internal":   {listener: sandbox.Listener{Port: 1, Internal: true}, says: Once},
		"an engine":  {listener: sandbox.Listener{Port: 2375}, says: Once},
		"taken":      {listener: sandbox.Listener{Port: portOfProgram(t)}, says: Once, mentioned: "another program uses this port"},
	} {
		who := &person{says: tt.says}
		published := supervisorFor(t, who, nil).listening(ended, tt.listener)

		text, _ := who.mentioned.Load().(string)
		if published != tt.published || who.asked != tt.asked || !strings.Contains(strings.ReplaceAll(text, "@", ""), tt.mentioned) {
			t.Errorf("%s: published %v, asked %d times, mentioned %q", name, published, who.asked, text)
		}
	}
}
