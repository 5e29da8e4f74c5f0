package prepare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/format/findings"
)

const (
	repositoryTime     = 2 * time.Minute
	maxRepositoryBytes = 1 << 30
	maxRepositoryFiles = 200_000
)

// addRepository adds the default branch of the linked repository: that is what people open in their editors.
func (p *Preparer) addRepository(ctx context.Context, t *findings.Target, dir string) (err error) {
	if dir == "" && t.History.Repository == "" {
		return nil
	}

	if dir == "" {
		if dir, err = p.clone(ctx, t.History.Repository); err != nil {
			return err
		}
	}

	t.Parts = append(t.Parts, findings.Part{Kind: findings.Repository, Name: "repository", Dir: dir})

	return nil
}

func (p *Preparer) clone(ctx context.Context, address string) (string, error) {
	u, err := url.Parse(strings.TrimPrefix(address, "git+"))
	if err != nil {
		return "", fmt.Errorf("%.200q is not an https URL", address)
	}

	if u.User != nil || (u.Scheme != "https" && (u.Scheme != "http" || !p.AllowPrivate)) {
		return "", fmt.Errorf("%.200q is not an https URL", address)
	}

	if p.Packages.Offline {
		return "", errOffline
	}

	git, err := p.Packages.LookPath("git")
	if err != nil {
		return "", errors.New("git is not installed")
	}

	dir, err := p.newDir("repository")
	if err != nil {
		return "", err
	}

	args := []string{
		"-c", "core.symlinks=false", "-c", "core.hooksPath=" + os.DevNull, "-c", "protocol.allow=never", "-c", "protocol." + u.Scheme + ".allow=always",
	}

	if !p.AllowPrivate {
		proxy, err := proxyFor(u)
		if err != nil {
			return "", err
		}
		defer proxy.Close()

		args = append(args, "-c", "http.proxy=http://"+proxy.Addr().String())
	}

	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)

	go watch(ctx, dir, stop)

	u.RawQuery = ""
	u.Fragment = ""
	cmd := exec.CommandContext(ctx, git, append(args, "clone", "--quiet", "--depth=1", "--no-tags", "--template=", "--", u.String(), dir)...)
	cmd.Env = p.gitEnvironment()
	cmd.WaitDelay = time.Second

	if _, err := cmd.Output(); err != nil {
		if exit, ok := errors.AsType[*exec.ExitError](err); ok && len(exit.Stderr) > 0 {
			err = errors.New(strings.TrimPrefix(strings.TrimSpace(string(exit.Stderr)), "fatal: "))
		}

		return "", cmp.Or(context.Cause(ctx), err)
	}

	return dir, os.RemoveAll(filepath.Join(dir, ".git"))
}

// proxyFor starts a proxy that only lets Git reach the host of a URL, and only at a public address.
func proxyFor(u *url.URL) (net.Listener, error) {
	if net.ParseIP(u.Hostname()) != nil || u.Hostname() == "localhost" || strings.Contains(u.Host, "*") {
		return nil, fmt.Errorf("%s is not the name of a public host", u.Hostname())
	}

	rule, err := egress.ParseRule(net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "443")))
	if err != nil {
		return nil, err
	}

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}

	go egress.New([]egress.Rule{rule}, egress.Observer{}).Serve(l)

	return l, nil
}

// gitEnvironment returns an environment without the user's Git settings and logins, because the repository's address is
// untrusted.
func (p *Preparer) gitEnvironment() []string {
	env := slices.DeleteFunc(p.Packages.Environ(), func(kv string) bool {
		name, _, _ := strings.Cut(strings.ToUpper(kv), "=")
		if p.AllowPrivate && strings.HasSuffix(name, "_PROXY") { // Otherwise, NO_PROXY would bypass the proxy of proxyFor.
			return false
		}

		return !slices.Contains([]string{"PATH", "SYSTEMROOT", "SSL_CERT_FILE", "SSL_CERT_DIR", "GIT_SSL_CAINFO"}, name)
	})

	return append(env, "GIT_TERMINAL_PROMPT=0", "GIT_CONFIG_NOSYSTEM=1", "GIT_CONFIG_GLOBAL="+os.DevNull, "LC_ALL=C")
}

// watch calls stop when a download takes too long or grows too large.
func watch(ctx context.Context, dir string, stop func(error)) {
	for end := time.Now().Add(repositoryTime); time.Now().Before(end); {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Second):
		}

		var size, files int64

		_ = filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error { // Files come and go.
			if err != nil {
				return nil
			}

			if info, err := d.Info(); err == nil {
				size += info.Size()
				files++
			}

			return nil
		})

		if size > maxRepositoryBytes || files > maxRepositoryFiles {
			stop(fmt.Errorf("it has more than %d GiB or %d files", maxRepositoryBytes>>30, maxRepositoryFiles))
			return
		}
	}

	stop(fmt.Errorf("the download took more than %s", repositoryTime))
}
