package trial

import (
	"strings"
	"testing"
)

func TestMissedIn(t *testing.T) {
	for line, want := range map[string]string{
		"Error: /lib/libc.so.6: version `GLIBC_2.38' not found (required by addon.node)": "",
		"This version of Node.js requires NODE_MODULE_VERSION 127":                       "",
		"libfoo.so not found; set LD_LIBRARY_PATH":                                       "",
		"SQLITE_CANTOPEN: the file is missing":                                           "",
		"Error: SHOP_API_KEY is required":                                                "SHOP_API_KEY",
		"the environment variable SHOP_FLAVOR is missing.":                               "SHOP_FLAVOR",
		"KeyError: 'SHOP_FLAVOR'":                                                        "SHOP_FLAVOR",
	} {
		if got := strings.Join(missedIn(line), " "); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}
