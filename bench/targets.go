package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/mcphub/mcphub/bench/launch"
	"github.com/mcphub/mcphub/bench/synthetic"
)

// bench is one run.
type bench struct {
	options
	rows    []synthetic.Row
	targets []*target
}

// target is a program under load.
type target struct {
	name    string
	addr    string
	command []string
	env     []string
	process *launch.Process
	search  string // search is the URL of a search without the words.
}

func (b *bench) stopAll() {
	for _, t := range b.targets {
		t.stop()
	}
}

// stop ends the process and waits for it.
func (t *target) stop() {
	if t.process == nil {
		return
	}

	t.process.Stop()
	t.process = nil
}

// up starts the process and returns the time until its first complete response.
func (t *target) up(ctx context.Context, path string) (time.Duration, error) {
	if t.process != nil {
		return 0, nil
	}

	if err := t.portIsFree(); err != nil {
		return 0, err
	}

	log, err := os.CreateTemp("", "bench-*.log")
	if err != nil {
		return 0, err
	}

	cmd := exec.Command(t.command[0], t.command[1:]...)
	cmd.Env = append(os.Environ(), t.env...)
	cmd.Stdout = log
	cmd.Stderr = log

	t.process, err = launch.Start(ctx, cmd, launch.Answers("http://"+t.addr+path))
	if err != nil {
		return 0, fmt.Errorf("%s: %w; its output is in %s", t.name, err, log.Name())
	}

	return t.process.Startup, nil
}

// portIsFree fails if another program listens on the address: it would get the load instead.
func (t *target) portIsFree() error {
	l, err := net.Listen("tcp", t.addr)
	if err != nil {
		return fmt.Errorf("%s needs %s: %w; choose other ports with -port", t.name, t.addr, err)
	}

	return l.Close()
}

// address returns the address of a program, counted from the first port.
func (b *bench) address(n int) string { return fmt.Sprintf("127.0.0.1:%d", b.port+n) }

// settled starts programs that are not running, and waits until their indexes are complete and they are idle.
func (b *bench) settled(ctx context.Context) error {
	for _, t := range b.targets {
		if _, err := t.up(ctx, listPath); err != nil {
			return err
		}

		if err := t.indexed(ctx); err != nil {
			return err
		}

		if err := t.idle(ctx); err != nil {
			return err
		}
	}

	return nil
}

// rss is the resident memory of the process in MiB, and the part of it that is not pages of files.
func (t *target) rss() (total, own int) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", t.process.PID))
	if err != nil {
		return 0, 0
	}

	for line := range strings.Lines(string(status)) {
		var kb int
		if _, err := fmt.Sscanf(line, "VmRSS: %d kB", &kb); err == nil {
			total = kb / 1024
		}

		if _, err := fmt.Sscanf(line, "RssAnon: %d kB", &kb); err == nil {
			own = kb / 1024
		}
	}

	return total, own
}

const listPath = "/v0.1/servers?limit=30"

// prepare builds the programs, makes the databases and describes the targets.
func (b *bench) prepare(ctx context.Context) error {
	bin, err := filepath.Abs(filepath.Join(b.dir, "bin"))
	if err != nil {
		return err
	}

	for _, name := range []string{"mcphub", "mcpm"} {
		if err := command(ctx, nil, "go", "build", "-trimpath", "-tags", "nomsgpack",
			"-ldflags", "-s -w", "-o", filepath.Join(bin, name), "./cmd/"+name); err != nil {
			return err
		}
	}

	data := filepath.Join(b.dir, fmt.Sprintf("hub-%d-%d", b.servers, b.versions))
	if err := b.directory(data); err != nil {
		return err
	}

	began := time.Now()

	if err := synthetic.Seed(ctx, "sqlite:"+filepath.Join(data, "mcphub.db"), b.rows); err != nil {
		return err
	}

	fmt.Printf("seeded %d servers, %d versions in SQLite in %s\n", b.servers, b.versions, time.Since(began).Round(time.Millisecond))

	hub := func(name, addr, dir string, more ...string) *target {
		args := launch.Hub(filepath.Join(bin, "mcphub"), addr, dir, "--starter=false",
			"--rate-limit", "1000000000", "--allow-anonymous-publish", "--probes=off", "--osv-url=off")

		return &target{name: name, addr: addr, command: append(args, more...), search: "/api/v1/search?limit=20&q="}
	}

	b.targets = []*target{hub("hub, SQLite", b.address(1), data)}
	if b.postgres != "" {
		if err := b.preparePostgres(ctx, bin, hub); err != nil {
			return err
		}
	}

	return b.setGrown(false)
}

// grownFile marks a data directory to which a run added servers: the next run creates it again, so that every run
// measures the same number of servers.
const grownFile = "grown"

func (b *bench) grown() bool {
	_, err := os.Stat(filepath.Join(b.dir, grownFile))
	return err == nil
}

// directory creates a data directory, and replaces one that has grown.
func (b *bench) directory(dir string) error {
	if b.grown() {
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
	}

	return os.MkdirAll(dir, 0o755)
}

func (b *bench) setGrown(yes bool) error {
	path := filepath.Join(b.dir, grownFile)
	if yes {
		return os.WriteFile(path, nil, 0o644)
	}

	if err := os.Remove(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}

	return nil
}

func (b *bench) preparePostgres(ctx context.Context, bin string, hub func(name, addr, dir string, more ...string) *target) error {
	own, err := b.database(ctx, fmt.Sprintf("bench_hub_%d", b.versions))
	if err != nil {
		return err
	}

	began := time.Now()

	if err := synthetic.Seed(ctx, own, b.rows); err != nil {
		return err
	}

	fmt.Printf("seeded the same in PostgreSQL in %s\n", time.Since(began).Round(time.Millisecond))

	dir := filepath.Join(b.dir, fmt.Sprintf("hub-pg-%d", b.versions))
	if err := b.directory(dir); err != nil {
		return err
	}

	b.targets = append(b.targets, hub("hub, PostgreSQL", b.address(2), dir, "--database", own))
	if !b.peer {
		return nil
	}

	peer := filepath.Join(bin, "registry")
	if _, err := os.Stat(peer); err != nil {
		if err := command(ctx, []string{"GOBIN=" + bin}, "go", "install", "github.com/modelcontextprotocol/registry/cmd/registry@v1.8.7"); err != nil {
			return err
		}
	}

	theirs, err := b.database(ctx, fmt.Sprintf("bench_peer_%d", b.versions))
	if err != nil {
		return err
	}

	t := &target{name: "official registry", addr: b.address(3), command: []string{peer}, search: "/v0.1/servers?limit=20&version=latest&search=",
		env: []string{"MCP_REGISTRY_SERVER_ADDRESS=" + b.address(3), "MCP_REGISTRY_DATABASE_URL=" + theirs, "MCP_REGISTRY_ENABLE_ANONYMOUS_AUTH=true",
			"MCP_REGISTRY_ENABLE_REGISTRY_VALIDATION=false", "MCP_REGISTRY_JWT_PRIVATE_KEY=" + strings.Repeat("1f", 32), "MCP_REGISTRY_PREPARED_LISTING_JSON=true"}}
	if _, err := t.up(ctx, "/v0.1/ping"); err != nil { // The peer creates its tables when it starts.
		return err
	}

	b.targets = append(b.targets, t)

	return b.seedPeer(ctx, theirs)
}

// database returns the URL of a database of that name, created when it is missing, and replaced when it has grown.
func (b *bench) database(ctx context.Context, name string) (string, error) {
	db, err := sql.Open("pgx", b.postgres)
	if err != nil {
		return "", err
	}
	defer db.Close()

	if b.grown() {
		if _, err := db.ExecContext(ctx, "DROP DATABASE IF EXISTS "+name); err != nil {
			return "", err
		}
	}

	if _, err := db.ExecContext(ctx, "CREATE DATABASE "+name); err != nil && !strings.Contains(err.Error(), "already exists") {
		return "", err
	}

	u, err := url.Parse(b.postgres)
	if err != nil {
		return "", err
	}

	u.Path = "/" + name

	return u.String(), nil
}

// seedPeer copies the rows into the official registry's table.
func (b *bench) seedPeer(ctx context.Context, url string) error {
	db, err := sql.Open("pgx", url)
	if err != nil {
		return err
	}
	defer db.Close()

	var have int
	if err := db.QueryRowContext(ctx, "SELECT count(*) FROM servers").Scan(&have); err != nil {
		return err
	}

	if have >= len(b.rows) {
		return nil
	}

	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}

	defer func() { _ = tx.Rollback() }() // After Commit, Rollback does nothing.

	const insert = "INSERT INTO servers (server_name, version, status, published_at, updated_at, " +
		"status_changed_at, is_latest, value) VALUES ($1,$2,'active',$3,$3,$3,$4,$5)"

	for i, r := range b.rows {
		value, err := json.Marshal(r.Server)
		if err != nil {
			return err
		}

		latest := i+1 == len(b.rows) || b.rows[i+1].Server.Name != r.Server.Name
		if _, err := tx.ExecContext(ctx, insert, r.Server.Name, r.Server.Version, r.At, latest, value); err != nil {
			return err
		}
	}

	if err := tx.Commit(); err != nil {
		return err
	}

	_, err = db.ExecContext(ctx, "VACUUM ANALYZE servers")

	return err
}

func command(ctx context.Context, env []string, name string, args ...string) error {
	cmd := exec.CommandContext(ctx, name, args...)

	cmd.Env = append(append(os.Environ(), "CGO_ENABLED=0"), env...)

	out, err := cmd.CombinedOutput()
	if err != nil {
		return errors.Join(fmt.Errorf("%s %s: %w", name, strings.Join(args, " "), err), errors.New(string(out)))
	}

	return nil
}
