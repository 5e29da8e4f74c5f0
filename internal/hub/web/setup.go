package web

import (
	"net/http"

	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// hostView is the AI application that is chosen, with the way to add the server to it without mcpm. The zero value is mcpm itself.
type hostView struct {
	hosts.Host
	Text   string // Text is the entry for its file, or "" if the server only starts through mcpm.
	Button string // Button is a label such as "Add to VS Code", or "" if there is no link that works by itself.
	Link   string
}

func hostViewOf(r *http.Request, v *serverView) hostView {
	h, ok := hosts.ByID(r.URL.Query().Get("host"))
	if !ok || v.Direct == nil {
		return hostView{Host: h}
	}

	key := v.Server.Name.Base()

	text, err := hosts.File(h, []string{key}, map[string]hosts.Entry{key: v.Direct.Entry})
	if err != nil { // The application's file cannot have remote servers.
		return hostView{Host: h}
	}

	out := hostView{Host: h, Text: string(text)}
	if len(v.Direct.Placeholders) == 0 {
		out.Button, out.Link = ui.InstallLink(h, key, v.Direct.Entry)
	}

	return out
}

// allHosts is read for every server's page; it must not be changed.
var allHosts = hosts.All()

// How many applications pages name before they fold the others away.
const (
	firstHosts = 8
	tabHosts   = 4
)

// hostChoices returns the applications to choose from: the first n, with the chosen one among them, and the others.
func hostChoices(chosen string, n int, url func(hosts.Host) string) (first, more []view.Choice) {
	for i, h := range allHosts {
		c := view.Choice{ID: h.ID, Label: h.Name, URL: url(h), Selected: h.ID == chosen}
		if i < n || c.Selected {
			first = append(first, c)
		} else {
			more = append(more, c)
		}
	}

	return first, more
}
