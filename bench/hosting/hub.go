package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/bench/launch"
)

const password = "correct horse battery"

// hub hosts the endpoint @acme/office.
type hub struct {
	options
	dir      string
	process  *launch.Process
	sessions []session // sessions has one for each member. The first is the owner.
}

func startHub(o options, dir string) (*hub, error) {
	h := &hub{options: o, dir: dir}
	line := launch.Hub("mcphub", o.addr, filepath.Join(dir, "data"), "--starter=false", "--offline", "--base-url="+h.url(),
		"--hosting-key="+rand.Text()+rand.Text(), "--hosting-limits=calls=1000000,endpoint-calls=1000000,idle="+idle.String())

	var err error

	h.process, err = launch.Start(context.Background(), h.command(line...), launch.Answers(h.url()+"/readyz"))

	return h, err
}

func (h *hub) url() string { return "http://" + h.addr }

func (h *hub) command(line ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(h.bin, line[0]), line[1:]...)
	cmd.Stdin = strings.NewReader(password)
	cmd.Env = append(os.Environ(), "MCPHUB_DATA="+filepath.Join(h.dir, "data"), "MCPM_HOME="+filepath.Join(h.dir, "home"), "MCPM_REGISTRY="+h.url(),
		"MCPM_OSV=none", "MCPM_OFFICIAL_REGISTRY=none")

	if len(h.sessions) > 0 {
		cmd.Env = append(cmd.Env, "MCPM_TOKEN="+h.sessions[0].token)
	}

	return cmd
}

func (h *hub) run(line ...string) error {
	out, err := h.command(line...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(line, " "), err, out)
	}

	return nil
}

func (h *hub) deploy() error {
	for i := range members {
		if err := h.addMember(fmt.Sprint("member", i)); err != nil {
			return err
		}
	}

	project := filepath.Join(h.dir, "project")
	if err := os.Mkdir(project, 0o700); err != nil {
		return err
	}

	if err := h.run("mcpm", "-C", project, "install", "--yes", "--no-hosts", server); err != nil {
		return err
	}

	if err := h.run("mcpm", "-C", project, "deploy", "@acme/office"); err != nil {
		return err
	}

	for i := range h.sessions {
		if err := h.sessions[i].initialize(); err != nil {
			return err
		}
	}

	return nil
}

func (h *hub) addMember(name string) error {
	if err := h.run("mcphub", "admin", "user", "add", name, "--email", name+"@acme.example"); err != nil {
		return err
	}

	api := session{url: h.url() + "/api/v1/auth/login"}

	got, err := api.post(fmt.Sprintf(`{"user": %q, "password": %q}`, name, password))
	if err != nil {
		return err
	}

	var login struct{ AccessToken string }
	if err := json.Unmarshal(got.body, &login); err != nil {
		return err
	}

	h.sessions = append(h.sessions, session{url: h.url() + "/connect/acme/office", token: login.AccessToken, tool: "echo"})
	if len(h.sessions) > 1 {
		return h.run("mcphub", "admin", "member", "acme", name, "--role", "reader")
	}

	api = session{url: h.url() + "/api/v1/orgs", token: login.AccessToken}
	_, err = api.post(`{"name": "acme"}`)

	return err
}

type process struct {
	program string
	pss     int // pss is in KiB.
}

// processesBelow returns the descendants of a process, each before its children.
func processesBelow(parent int) (all []process) {
	dirs, _ := filepath.Glob("/proc/[0-9]*") // The pattern is valid.
	for _, dir := range dirs {
		if numberIn(dir+"/status", "PPid:") != parent {
			continue
		}

		pid, _ := strconv.Atoi(filepath.Base(dir))
		program, _ := os.Readlink(dir + "/exe") // It may have ended.
		all = append(all, process{filepath.Base(program), numberIn(dir+"/smaps_rollup", "Pss:")})
		all = append(all, processesBelow(pid)...)
	}

	return all
}

// numberIn returns a field of a file in /proc, or -1 if the process has ended.
func numberIn(file, field string) int {
	text, _ := os.ReadFile(file)
	_, rest, _ := strings.Cut(string(text), "\n"+field)

	number := -1
	_, _ = fmt.Sscan(rest, &number)

	return number
}
