package sandboxpolicy

import (
	"strings"
	"testing"
)

func TestHostsInFields(t *testing.T) {
	for text, want := range map[string]string{
		`{"a": {"hosts": ["https://a.example", "http://b.example:9200/x"], "api_key": "k"}}`: "a.example:443 b.example:9200",

		`[{"host": "a.example", "port": 1}, {"port": "2", "host": "b.example"}]`: "a.example:1 b.example:2",

		"Server=tcp:a.example,1433;Password=k":     "a.example:1433",
		"host=a.example port=5432 password=k":      "a.example:5432",
		"server=https://a.example,token=k,port=1":  "a.example:443",
		"http://a.example:1,http://b.example:2":    "a.example:1 b.example:2",
		"https://a.example/?to=,https://b.example": "a.example:443",
		"host=a.example;db=file:///a":              "",
	} {
		if got := strings.Join(HostsIn(text), " "); got != want {
			t.Errorf("%s: %q, want %q", text, got, want)
		}

		if got, _ := hostsOf(text); want != "" && strings.Join(got, " ") != want {
			t.Errorf("%s gives access to %q, want %q", text, got, want)
		}
	}
}
