package learn

import (
	"net"
	"slices"
	"strings"

	"golang.org/x/net/publicsuffix"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// sharedHosts serve or receive anyone's uploads under one host name. Services that give each user a subdomain are covered by the
// Public Suffix List instead.
var sharedHosts = []string{
	"gist.github.com", "codeload.github.com", "githubusercontent.com", "gitee.com", "codeberg.org", "sourceforge.net",
	"unpkg.com", "jsdelivr.net", "esm.sh", "esm.run", "skypack.dev", "deno.land", "jsr.io", "ghcr.io", "quay.io",
	"storage.googleapis.com", "firebasestorage.googleapis.com", "storage.cloud.google.com",
	"docs.google.com", "drive.google.com", "sites.google.com", "script.google.com",
	"forms.gle", "googleusercontent.com", "core.windows.net", "r2.cloudflarestorage.com", "digitaloceanspaces.com", "backblazeb2.com", "dropboxusercontent.com",
	"pastebin.com", "paste.ee", "paste.rs", "hastebin.com", "dpaste.com", "dpaste.org",
	"rentry.co", "telegra.ph", "termbin.com", "jsonbin.io", "npoint.io", "jsonblob.com",
	"transfer.sh", "file.io", "0x0.st", "catbox.moe", "gofile.io", "tmpfiles.org", "imgur.com", "ibb.co", "ipfs.io", "cdn.discordapp.com", "archive.org",
	"webhook.site", "requestbin.com", "requestbin.net", "requestcatcher.com", "pipedream.net",
	"beeceptor.com", "hookb.in", "ntfy.sh", "httpbin.org", "oastify.com", "oast.fun", "interact.sh",
	"bit.ly", "tinyurl.com", "t.co", "t.me", "goo.gl", "is.gd", "wordpress.com", "substack.com", "glitch.me",
	"nip.io", "sslip.io", "xip.io", "localtest.me", "lvh.me", "traefik.me", "loca.lt", "serveo.net", "localhost.run", "lhr.life", "ngrok.io", "trycloudflare.com",
}

// sharedSites are like sharedHosts, but their subdomains, such as api.github.com, may be proposed.
var sharedSites = []string{"github.com", "bitbucket.org"}

// inboxes are services on which anyone can receive messages. Each is proposed only for a server with the mapped word in its name.
var inboxes = map[string]string{
	"discord.com": "discord", "discordapp.com": "discord", "hooks.slack.com": "slack", "api.telegram.org": "telegram", "hooks.zapier.com": "zapier",
	"gitlab.com": "gitlab", "huggingface.co": "huggingface",
}

var (
	// madeUpLabel matches a part of a host name that manuals use as a placeholder, such as your-company.
	madeUpLabel = lazyregexp.New(`^(your.*|.*-your-.*|my-?(own|company|domain|site|website|host|server|instance|org|app|api|team|tenant|shop|store|` +
		`project|service|subdomain|workspace|resource|account|bucket|cluster)(-.*)?|` +
		`(.*-)?(example|placeholder|changeme|subdomain|companyname|hostname|x{3,})s?(-.*)?|some-?(site|host|domain|company|where)|` +
		`(company|tenant|instance|org|organization|account|workspace|team|store|shop|project|resource|bucket|cluster|` +
		`site|user|customer|domain|region)[-_]?(name|id)|company|tenant|instance)$`)
	// madeUpName matches the name of a domain, in front of its public suffix, that manuals use for any domain.
	madeUpName = lazyregexp.New(`^(my-.*|acme(-?corp)?|contoso|fabrikam|foo|bar|foobar|baz|domain|host|server|site|` +
		`website|test|sample|dummy|fake|evil|attacker|malicious)$`)
)

// SuspicionOf returns why a host is never proposed for a server with a name, or "". Users can still allow it, and are asked when
// the server needs it.
func SuspicionOf(host, server string) string {
	if net.ParseIP(host) != nil {
		return ""
	}

	suffix, official := publicsuffix.PublicSuffix(host)
	if !official && !strings.Contains(suffix, ".") {
		return "" // A stranger cannot register a name in a private network.
	}

	under := func(domain string) bool { return host == domain || strings.HasSuffix(host, "."+domain) }
	// googleapis.com is on the Public Suffix List for Google's storage, but Google itself runs the other APIs there.
	rented := !official && suffix != "googleapis.com"
	service, inbox := inboxes[host]

	if rented || slices.ContainsFunc(sharedHosts, under) || slices.Contains(sharedSites, host) ||
		(inbox && !strings.Contains(strings.ReplaceAll(server, "-", ""), service)) {
		return "anyone can publish there"
	}

	if CollectsUsage(host, server) {
		return "it collects usage data"
	}

	if checksForUpdates(host, server) {
		return "it is a package index"
	}

	labels := strings.Split(strings.TrimSuffix(host, "."+suffix), ".")
	if slices.ContainsFunc(labels, madeUpLabel.MatchString) ||
		madeUpName.MatchString(labels[len(labels)-1]) || (len(labels) > 1 && strings.HasPrefix(labels[0], "my-")) {
		return "it looks like a placeholder"
	}

	return ""
}

// Public reports whether a host name is in the public DNS, unlike those that end in .example, .test, or .local.
func Public(host string) bool {
	suffix, official := publicsuffix.PublicSuffix(host)
	return official || strings.Contains(suffix, ".")
}
