package launcher

import (
	"net"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// Limits for the pages that a server opens.
const (
	maxPagesPerMinute = 10
	maxLinkInQuestion = 200
	maxLinkInResult   = 16 << 10
)

// opens handles a page that the server wants to show in the user's browser. It returns before the user has answered.
func (sv *Supervisor) opens(address string) {
	if sv.in.Name == "" || !sv.countPage() {
		return
	}

	site := siteOf(address)
	permission := "browser=" + site
	link := sv.linkOf(address)

	switch {
	case site == "":
		sv.tellOfPage(permission, "did not open "+link+", because it only opens web pages")
	case sv.ln.AdmitPermission(sv.in, permission) != nil || sv.ln.AdmitPermission(sv.in, "net="+site) != nil:
		sv.tellOfPage(permission, "did not open "+link+", because the rules of your organization forbid it")
	case sv.hasGrant(permission):
		go sv.openPage(address)
	default:
		sv.mu.Lock()
		_, asked := sv.pages[permission]
		if asked || len(sv.pages) < maxCandidates {
			sv.pages[permission] = address
		}
		sv.mu.Unlock()

		sv.tellOfPage(permission, "has not opened the page that the server wants to show. The user can open it: "+link+
			" To let the server open pages of this site, the user can run: "+sv.in.allowCommand(permission))

		if !asked {
			go sv.askToOpen(permission, "May "+sv.in.Name.String()+" open pages of "+site+" in your browser? It wants to show "+
				human.Shorten(link, maxLinkInQuestion))
		}
	}
}

// countPage reports whether the server may open another page now.
func (sv *Supervisor) countPage() bool {
	sv.mu.Lock()
	defer sv.mu.Unlock()

	sv.pageTimes = slices.DeleteFunc(sv.pageTimes, func(at time.Time) bool { return time.Since(at) > time.Minute })
	if len(sv.pageTimes) >= maxPagesPerMinute {
		return false
	}

	sv.pageTimes = append(sv.pageTimes, time.Now())

	return true
}

// askToOpen asks the user about a site. A server that opens its sign-in page at the start does so before questions are possible.
func (sv *Supervisor) askToOpen(permission, question string) {
	client := sv.in.Client
	if client == nil {
		return
	}

	for waited := time.Duration(0); !client.Ready() && waited < StartTime; waited += grantPoll {
		time.Sleep(grantPoll)
	}

	sv.asking.Lock()
	defer sv.asking.Unlock()

	if !sv.mayAsk(permission) {
		return
	}

	if answer := client.Ask(question); answer != "" {
		sv.Decide(permission, answer)
		return
	}

	sv.keepQuestion(permission, question)
}

// openWaiting opens the page that has waited for a permission, if there is one.
func (sv *Supervisor) openWaiting(permission string) {
	sv.mu.Lock()
	address, waits := sv.pages[permission]
	delete(sv.pages, permission)
	sv.mu.Unlock()

	if waits {
		sv.in.Client.Mention(permission, "")

		go sv.openPage(address)
	}
}

func (sv *Supervisor) openPage(address string) {
	if sv.ln.Browse == nil {
		return
	}

	if err := sv.ln.Browse(address); err != nil {
		sv.tellOfPage("browser", "could not start a browser. The user can open the page: "+sv.linkOf(address))
	}
}

// tellOfPage adds a text to the log and to the next result.
func (sv *Supervisor) tellOfPage(subject, text string) {
	sv.ln.Report.Notef("%s: mcpm %s\n", sv.in.Name, text)

	if sv.in.Client != nil {
		sv.in.Client.Mention(subject, "mcpm "+text)
	}
}

// linkOf returns an address for display, without the secrets of the server.
func (sv *Supervisor) linkOf(address string) string {
	for name, secret := range sv.secrets {
		if secret != "" {
			address = strings.NewReplacer(secret, name, url.QueryEscape(secret), name).Replace(address)
		}
	}

	return human.Shorten(progress.Clean(strings.ReplaceAll(address, " ", "%20")), maxLinkInResult)
}

// siteOf returns the host of a web page, with its port if the address has one. It is "" for other addresses, which could start any
// program, and for those that a browser may read differently.
func siteOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}

	isWeb := u.Scheme == "http" || u.Scheme == "https"
	if !isWeb || u.User != nil || strings.ContainsFunc(address, unicode.IsControl) || strings.Contains(u.Host, "*") {
		return ""
	}

	if _, err := egress.ParseRule(net.JoinHostPort(u.Hostname(), "*")); err != nil {
		return ""
	}

	return strings.ToLower(u.Host)
}
