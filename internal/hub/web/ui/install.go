package ui

import (
	"encoding/base64"
	"encoding/json"
	"net/url"

	"github.com/mcphub/mcphub/internal/format/hosts"
)

// InstallLink returns the link with which a host application takes an entry over, and what it says.
func InstallLink(h hosts.Host, key string, e hosts.Entry) (button, link string) {
	config := map[string]any{"command": e.Command, "args": e.Args}

	switch h.ID {
	case "vscode":
		config["name"] = key

		b, err := json.Marshal(config)
		if err != nil {
			return "", ""
		}

		return "Add to VS Code", "vscode:mcp/install?" + url.PathEscape(string(b))
	case "cursor":
		b, err := json.Marshal(config)
		if err != nil {
			return "", ""
		}

		return "Add to Cursor", "cursor://anysphere.cursor-deeplink/mcp/install?name=" +
			url.QueryEscape(key) + "&config=" + url.QueryEscape(base64.StdEncoding.EncodeToString(b))
	}

	return "", ""
}
