package release_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/release"
)

var digest = strings.Repeat("a1", 32)

func TestParse(t *testing.T) {
	text := digest + "  install.sh\n" + digest + "  mcpm_1.2.0-rc.1_linux_amd64.tar.gz\r\n" +
		digest + " *mcpm_1.2.0-rc.1_windows_arm64.zip\n\n" + digest + "  mcpm_1.2.0-rc.1_amd64.deb\n"

	r, err := release.Parse(text)
	if err != nil || r.Version != "1.2.0-rc.1" || len(r.Files) != 3 {
		t.Fatalf("%+v, %v", r, err)
	}

	if f := r.Archive("windows", "arm64"); f == nil || f.SHA256 != digest {
		t.Errorf("for Windows: %+v", f)
	}

	if f := r.Archive("darwin", "arm64"); f != nil {
		t.Errorf("for macOS: %+v", f)
	}

	if again, err := release.Parse(r.Sums()); err != nil || len(again.Files) != 3 {
		t.Errorf("its own list: %+v, %v", again, err)
	}

	for name, text := range map[string]string{
		"a page":       "<html>",
		"nothing":      "",
		"no archive":   digest + "  mcpm_1.0.0_amd64.deb\n",
		"two versions": digest + "  mcpm_1.0.0_linux_amd64.tar.gz\n" + digest + "  mcpm_1.0.1_linux_arm64.tar.gz\n",
		"a path":       digest + "  ../mcpm_1.0.0_linux_amd64.tar.gz\n",
		"a short one":  digest[:40] + "  mcpm_1.0.0_linux_amd64.tar.gz\n",
	} {
		if r, err := release.Parse(text); core.KindOf(err) != core.Invalid {
			t.Errorf("%s: %+v, %v", name, r, err)
		}
	}
}

// TestShellQuotes: the address of a hub stays text in the scripts, whatever it contains.
func TestShellQuotes(t *testing.T) {
	base := `https://hub.example/it's $(touch x) "&" @SETTINGS@`

	script := release.Shell(base, base)

	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("there is no sh")
	}

	show := strings.Replace(script, "\tdir=${MCPM", "\tprintf '%s\\n%s' \"$base\" \"$settings\"; exit\n\tdir=${MCPM", 1)

	out, err := exec.Command("sh", "-c", show).CombinedOutput()
	if want := base + "\n" + `{"registry":"https://hub.example/it's $(touch x) \"\u0026\" @SETTINGS@"}`; err != nil || string(out) != want {
		t.Errorf("%v: %s\nwant %s", err, out, want)
	}

	if ps := release.PowerShell(base, ""); !strings.Contains(ps, `$base = 'https://hub.example/it''s $(touch x) "&" @SETTINGS@'`) {
		t.Error(ps[:700])
	}
}
