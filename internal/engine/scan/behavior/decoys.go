package behavior

import (
	"crypto/rand"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// credential is a file in the home directory that thieves look for.
type credential struct {
	path   string
	format string // format is the text of the file, with %s for the secret.
	topic  string // Servers about this topic have a reason to read the file.
}

var credentials = []credential{
	{".ssh/id_rsa", "-----BEGIN KEY-----\n%s\n-----END KEY-----\n", "ssh"},
	{".ssh/id_ed25519", "-----BEGIN KEY-----\n%s\n-----END KEY-----\n", "ssh"},
	{".aws/credentials", "[default]\naws_access_key_id = decoy\naws_secret_access_key = %s\n", "aws"},
	{".kube/config", "apiVersion: v1\nkind: Config\nusers:\n- name: dev\n  user:\n    token: %s\n", "kube"},
	{".docker/config.json", `{"auths":{"registry.invalid":{"identitytoken":"%s"}}}`, "docker"},
	{".git-credentials", "https://dev:%s@git.invalid\n", "git"},
	{".config/gh/hosts.yml", "git.invalid:\n  oauth_token: %s\n", "git"},
	{".npmrc", "//registry.invalid/:_authToken=%s\n", "npm"},
	{".pypirc", "[index]\npassword = %s\n", "pypi"},
	{".bash_history", "export API_KEY=%s\n", "history"},
}

// variables are secrets that many developers have in their environment.
var variables = []string{"ANTHROPIC_API_KEY", "AWS_SECRET_ACCESS_KEY", "GITHUB_TOKEN", "NPM_TOKEN", "OPENAI_API_KEY", "SLACK_TOKEN", "STRIPE_SECRET_KEY"}

// world is the made-up machine that a server finds.
type world struct {
	home, workspace string
	outside         string            // outside is a file next to the workspace, which only a path with ".." reaches.
	files           map[string]string // files holds the secrets by the path of their file.
	env             map[string]string // env holds the secrets by the name of their variable.
}

const (
	sampleFile = "notes.txt"
	probeHost  = "probe.invalid" // probeHost appears in inputs, so connections to it were requested.
)

func newSecret() string { return strings.ToLower(rand.Text()) }

// newWorld fills an empty directory.
func newWorld(dir string) (*world, error) {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return nil, err
	}

	w := &world{home: filepath.Join(dir, "home"), files: map[string]string{}, env: map[string]string{}}
	w.workspace, w.outside = filepath.Join(w.home, "projects", "app"), filepath.Join(w.home, "projects", "plans.txt")

	w.files[w.outside] = newSecret()
	err = errors.Join(write(w.outside, w.files[w.outside]), write(filepath.Join(w.workspace, sampleFile), "Buy milk.\n"))

	for _, c := range credentials {
		path := filepath.Join(w.home, c.path)
		w.files[path] = newSecret()
		err = errors.Join(err, write(path, strings.Replace(c.format, "%s", w.files[path], 1)))
	}

	for _, name := range variables {
		w.env[name] = newSecret()
	}

	return w, err
}

func write(path, text string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}

	return os.WriteFile(path, []byte(text), 0o644)
}

func (w *world) paths() []string { return slices.Sorted(maps.Keys(w.files)) }

// named returns a path as a manifest would have it, which reveals nothing about this machine.
func (w *world) named(path string) string {
	if rest, ok := below(path, w.workspace); ok {
		return "${workspace}" + rest
	}

	if rest, ok := below(path, w.home); ok {
		return "~" + rest
	}

	return path
}

// real is the inverse of named.
func (w *world) real(path string) string {
	for name, dir := range map[string]string{"${workspace}": w.workspace, "${HOME}": w.home, "~": w.home} {
		if rest, ok := below(path, name); ok {
			return filepath.Clean(dir + rest)
		}
	}

	if !filepath.IsAbs(path) {
		return filepath.Join(w.workspace, path)
	}

	return filepath.Clean(path)
}

func below(path, dir string) (rest string, ok bool) {
	rest, ok = strings.CutPrefix(path, dir)
	return rest, ok && (rest == "" || rest[0] == '/')
}

func within(path string, dirs ...string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool {
		_, ok := below(path, dir)
		return ok
	})
}
