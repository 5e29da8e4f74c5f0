package ui

import (
	"encoding/base64"
	"encoding/json"
	"net/url"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/hosts"
)

// InstallLink returns the link that adds an entry to an application, and its label. Both are "" if the application has no such links.
func InstallLink(h hosts.Host, key string, e hosts.Entry) (button, link string) {
	if h.ID != "vscode" && h.ID != "cursor" {
		return "", ""
	}

	rendered, err := hosts.Render(h, e)
	if err != nil {
		return "", ""
	}

	if h.ID == "cursor" {
		config := base64.StdEncoding.EncodeToString(rendered)
		return "Add to Cursor", "cursor://anysphere.cursor-deeplink/mcp/install?name=" + url.QueryEscape(key) + "&config=" + url.QueryEscape(config)
	}

	config := map[string]any{"name": key}
	if err := json.Unmarshal(rendered, &config); err != nil {
		return "", ""
	}

	return "Add to VS Code", "vscode:mcp/install?" + url.PathEscape(string(core.JSON(config)))
}
