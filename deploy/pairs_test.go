package deploy

import (
	"bytes"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// features are settings as operators write them. Both the chart and the modules always have workers.
var features = []string{"require-sign-in: yes", "offline: on", "downloads: cdn", "primary: https://eu.hub.example.com"}

// pairs returns each feature alone, and with each other one.
func pairs() (all [][]string) {
	for i, first := range features {
		for _, second := range features[i:] {
			all = append(all, slices.Compact([]string{first, second}))
		}
	}

	return all
}

type container struct {
	Name          string
	RestartPolicy string `yaml:"restartPolicy"`
	Args          []string
	Env           []struct{ Name, Value string }
}

// pod is the template of a Deployment or a Job.
type pod struct {
	Metadata struct{ Annotations, Labels map[string]string }
	Spec     struct {
		SecurityContext map[string]any `yaml:"securityContext"`
		Sidecars        []container    `yaml:"initContainers"`
		Containers      []container
	}
}

func must(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

func helm(t *testing.T, values string) ([]byte, error) {
	t.Helper()
	testenv.Program(t, "helm")

	cmd := exec.CommandContext(t.Context(), "helm", "template", "hub", "helm/mcphub", "--values", "helm/example.yaml", "--values", "-")
	cmd.Stdin = strings.NewReader(values)

	return cmd.CombinedOutput()
}

// render returns the pods of the chart by their component.
func render(t *testing.T, values string) map[string]pod {
	t.Helper()

	out, err := helm(t, values)
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	pods := map[string]pod{}

	for text := range bytes.SplitSeq(out, []byte("\n---\n")) {
		var document struct{ Spec struct{ Template *pod } }

		must(t, yaml.Unmarshal(text, &document))

		if p := document.Spec.Template; p != nil {
			pods[p.Metadata.Labels["app.kubernetes.io/component"]] = *p
		}
	}

	return pods
}

// settingsOf reads the settings as the hub in a pod would.
func settingsOf(t *testing.T, p pod) (c *config.Config) {
	t.Helper()

	ok := t.Run("hub", func(t *testing.T) {
		for _, variable := range p.Spec.Containers[0].Env {
			t.Setenv(variable.Name, variable.Value)
		}

		t.Setenv("MCPHUB_DATABASE", "postgres://hub@db/hub\n")
		t.Setenv("MCPHUB_DATA", t.TempDir())

		var err error

		c, err = config.Parse(p.Spec.Containers[0].Args...)
		must(t, err)
	})
	if !ok {
		t.FailNow()
	}

	return c
}

func TestChartWithPairsOfSettings(t *testing.T) {
	for _, pair := range pairs() {
		written := strings.Join(pair, ", ")
		pods := render(t, "settings: {"+written+"}")

		want := 3
		if strings.Contains(written, "primary") {
			want = 1 // A replica has no workers and no migration.
		}

		if len(pods) != want {
			t.Errorf("%s: got %d kinds of pods, want %d", written, len(pods), want)
		}

		for _, p := range pods {
			settingsOf(t, p)
		}

		web := settingsOf(t, pods["web"])
		if web.Accounts.RequireSignIn != strings.Contains(written, "sign-in") || web.Offline != strings.Contains(written, "offline") {
			t.Errorf("%s: require-sign-in is %t, and offline is %t", written, web.Accounts.RequireSignIn, web.Offline)
		}
	}
}

func TestChartKeepsValues(t *testing.T) {
	pods := render(t, `
settings: {probes: off, osv-url: off, scan-nightly: off, playground: no, starter: "off", access-log: on, rate-limit: 5,
  max-bundle: 67108864, cdn-purge: [], probe-hosts: [a.example, b.example]}
web: {settings: {access-log: off, rate-limit: 0}}`)

	got := map[string]string{}
	for _, s := range settingsOf(t, pods["web"]).Effective() {
		got[s.Name] = s.Value
	}

	for name, want := range map[string]string{
		"probes": `"off"`, "osv-url": `"off"`, "scan-nightly": `"off"`, "playground": `"off"`, "starter": "false", "access-log": "false", "rate-limit": "0",
		"max-bundle": "67108864", "cdn-purge": "[]", "probe-hosts": `["a.example" "b.example"]`, "secret-output": `"off"`,
	} {
		if got[name] != want {
			t.Errorf("%s is %s, want %s", name, got[name], want)
		}
	}

	for _, lost := range []string{"hub-name: no", "signup-domains: [example.com, no]"} {
		if out, err := helm(t, "settings: {"+lost+"}"); !bytes.Contains(out, []byte("want string")) {
			t.Errorf("%s: got %v, want a refusal: %.300s", lost, err, out)
		}
	}
}

func TestChartDividesConnections(t *testing.T) {
	for values, want := range map[string]int{
		"web: {autoscaling: {enabled: false}}":   16,
		"worker: {autoscaling: {enabled: true}}": 4, // 15 pods, and 20 during an upgrade.
		"database: {maxConnections: 160}":        10,
		"settings: {database-connections: 30}":   30,
	} {
		if got := settingsOf(t, render(t, values)["worker"]).Connections; got != want {
			t.Errorf("%s: got %d connections for each pod, want %d", values, got, want)
		}
	}
}

func TestChartAdaptsPods(t *testing.T) {
	if user := render(t, "")["web"].Spec.SecurityContext["runAsUser"]; user != uint64(65532) {
		t.Errorf("the default user is %v", user)
	}

	pods := render(t, `
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
sidecars: [{name: proxy, image: proxy}]
migration: {podAnnotations: {mesh: "false"}}`)

	for name, p := range pods {
		if len(p.Spec.SecurityContext) != 2 || p.Spec.SecurityContext["runAsNonRoot"] != true {
			t.Errorf("%s: got %v, want only runAsNonRoot and the seccomp profile", name, p.Spec.SecurityContext)
		}

		if len(p.Spec.Sidecars) != 1 || p.Spec.Sidecars[0].RestartPolicy != "Always" {
			t.Errorf("%s: got %v, want one sidecar that ends with the pod", name, p.Spec.Sidecars)
		}
	}

	if pods["migrate"].Metadata.Annotations["mesh"] != "false" {
		t.Error("the pod of the migration lacks its annotation")
	}
}

// This test has the settings that the modules fix. Their own tests have those that need a provider, and the refusal of primary.
func TestModulesWithPairsOfSettings(t *testing.T) {
	fixed := regexp.MustCompile(`(?m)^      ([a-z-]+) += "([^"$]+)"$`)

	for _, module := range []string{"aws", "gcp"} {
		settings := fixed.FindAllStringSubmatch(readFiles(t)["terraform/"+module+"/main.tf"], -1)
		if len(settings) == 0 {
			t.Fatalf("the module %s fixes no setting", module)
		}

		for _, pair := range pairs() {
			if slices.Contains(pair, features[3]) {
				continue
			}

			t.Run(module+" "+strings.Join(pair, ", "), func(t *testing.T) {
				set := func(name, value string) {
					t.Setenv("MCPHUB_"+strings.ToUpper(strings.ReplaceAll(name, "-", "_")), value)
				}

				for _, s := range settings {
					set(s[1], s[2])
				}

				for _, feature := range pair {
					name, value, _ := strings.Cut(feature, ": ")
					set(name, value)
				}

				for _, role := range []string{"web", "worker"} {
					_, err := config.Parse("--role", role, "--data", t.TempDir())
					must(t, err)
				}
			})
		}
	}
}
