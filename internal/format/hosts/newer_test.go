package hosts_test

import (
	"path"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/format/hosts"
)

// TestNewerPlaces: newer versions of some applications read another file.
func TestNewerPlaces(t *testing.T) {
	for _, tt := range []struct{ host, os, home, dir, want, usual string }{
		{"antigravity", "linux", "/h", "/h/.gemini/config", "/h/.gemini/config/mcp_config.json", "/h/.gemini/antigravity/mcp_config.json"},
		{"windsurf", "darwin", "/h", "/h/.config/devin", "/h/.config/devin/mcp_config.json", "/h/.codeium/windsurf/mcp_config.json"},
		{
			"claude-desktop", "windows", `C:\u`, `C:\u\AppData\Local\Packages\Claude_pzs8\LocalCache\Roaming\Claude`,
			`C:\u\AppData\Local\Packages\Claude_pzs8\LocalCache\Roaming\Claude\claude_desktop_config.json`, `C:\u\AppData\Roaming\Claude\claude_desktop_config.json`,
		},
	} {
		h, _ := hosts.ByID(tt.host)
		env := hosts.Env{OS: tt.os, Home: tt.home, Find: func(pattern string) string {
			if ok, err := path.Match(strings.ReplaceAll(pattern, `\`, "/"), strings.ReplaceAll(tt.dir, `\`, "/")); ok && err == nil {
				return tt.dir
			}

			return ""
		}}

		if got := h.UserPath(env); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.host, got, tt.want)
		}

		env.Find = func(string) string { return "" }

		if got := h.UserPath(env); got != tt.usual {
			t.Errorf("%s without the directory: %s, want %s", tt.host, got, tt.usual)
		}

		env.Override = map[string]string{tt.host: "/mine.json"}
		if got := h.UserPath(env); strings.Contains(got, "config") {
			t.Errorf("%s: the user's choice does not count: %s", tt.host, got)
		}
	}
}
