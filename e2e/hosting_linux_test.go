package e2e

import (
	"archive/zip"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/lib/paths"
)

func TestHostedMembersAreSeparate(t *testing.T) {
	o := newOffice(t, "--require-sign-in")
	o.deployDesk()

	ann, bob := o.ann.chat(), o.bob.chat()

	// Secrets: a member without one gets a link, also while another member has one.
	o.expect(ann.tools(), "whoami")
	o.expect(o.ann.setValues("value-API_KEY", "anns-secret-key"), "lists 8 tools", "!anns-secret-key")
	o.expect(ann.call("whoami", ""), "anns at 1.0.0")
	o.expect(bob.call("whoami", ""), `"isError":true`, o.hub.url+officePage, "!anns")
	o.bob.setValues("value-API_KEY", "bobs-secret-key")
	o.expect(bob.call("whoami", ""), "bobs at 1.0.0")
	o.expect(bob.call("environment", ""), "API_KEY", "!MCPM_", "!MCPHUB_")

	if o.onDisk("anns-secret-key") {
		t.Error("a secret is on the disk as plain text")
	}

	// Files: neither a path, a value, nor a link in place of a permitted directory leads to those of another member.
	ann.call("save", "the diary of ann")
	anns := regexp.MustCompile(`/[^"]*/project`).FindString(ann.call("where", ""))
	o.expect(ann.call("read", anns+"/note.txt"), "the diary of ann")
	o.expect(bob.call("read", "note.txt"), "ENOENT")
	o.expect(bob.call("read", anns+"/note.txt"), "Error: E", "!diary")
	o.expect(bob.call("link", anns), "undefined")
	o.expect(o.bob.setValues("value-FILE", anns+"/note.txt"), "a path of the machine")
	o.expect(o.bob.setValues("value-FILE", "data/note.txt"), "lists 8 tools")
	o.expect(bob.call("read", "data/note.txt"), "Error: E", "!diary")

	// The hub: its files and its port, although the server may reach any host.
	o.expect(bob.call("read", filepath.Join(o.hub.data, "instance")), "Error: E")
	o.expect(bob.call("fetch", o.hub.url+"/metrics"), "status 403")
	o.expect(o.bob.setValues("value-SERVICE_URL", o.hub.url), "have not allowed")
	o.expect(o.deploy("@acme/office --allow-host localhost:*"), "backend")
	o.expect(o.bob.setValues("value-SERVICE_URL", o.hub.url), "a local or private address")
	o.bob.setValues()

	// Sessions, questions, and results.
	answer, result := ann.question()
	intruder := chat{office: o, token: bob.token, session: ann.session}
	o.expect(intruder.call("whoami", ""), "HTTP 404")
	o.expect(intruder.ask(answer("accept")), "HTTP 404")
	bob.ask(answer("accept"))
	ann.ask(answer("decline"))
	o.expect(result(), "decline at")

	// A removed member.
	var held json.RawMessage

	o.owner.call("GET", "/orgs/acme/members/bob/holdings", "", &held)
	o.expect(string(held), "Accounts and files at @acme/office")
	o.owner.call("DELETE", "/orgs/acme/teams/backend/members/bob", "", nil)
	o.expect(bob.call("whoami", ""), "HTTP 403", "may not use it")
	o.await("only the server of ann runs", func() bool { return o.processes() == 1 })
	o.expect(ann.call("whoami", ""), "anns")
}

func TestHostedTokensAreForOneEndpoint(t *testing.T) {
	o := newOffice(t)
	o.deployDesk()

	for _, resource := range []string{"", "/mcp", "/connect/acme/other"} {
		other := chat{office: o, token: o.ann.authorize(resource, resource)}
		o.expect(other.ask(messageFor("initialize", hello)), "HTTP 401", "!requires a sign-in")
	}

	if o.ann.authorize("", "/connect/acme/office") != "" {
		t.Error("the consent to read the hub gives a token for an endpoint")
	}

	token := o.ann.chat().token
	for _, path := range []string{"/mcp", "/api/v1/endpoints"} {
		req, _ := http.NewRequest(http.MethodGet, o.hub.url+path, nil)
		req.Header.Set("Authorization", "Bearer "+token)
		o.expect(o.read(http.DefaultClient.Do(req)), `"status":401`)
	}

	o.expect(o.ann.get("/account/connections"), "Tools of @acme/office")
	o.expect(chat{office: o, token: o.member("eve", "--admin").token}.ask(messageFor("initialize", hello)), "HTTP 403")
}

func TestHostedRevisionsRulesAndRecalls(t *testing.T) {
	stream := t.TempDir()
	o := newOffice(t, "--audit-stream=file://"+stream)
	o.deployDesk()
	o.ann.setValues("value-API_KEY", "anns-secret-key")

	ann := o.ann.chat()
	answer, result := ann.question()

	o.installDesk("1.1.0")
	o.expect(o.deploy("@acme/office"), "revision 2", "backend")
	o.expect(ann.call("whoami", ""), "anns at 1.1.0")
	ann.ask(answer("accept"))
	o.expect(result(), "accept at 1.0.0")

	o.expect(o.deploy("@acme/office --rollback"), "revision 1")
	o.expect(ann.call("whoami", "a private argument"), "anns at 1.0.0")

	for permission, refusal := range map[string]string{"net=localhost:5432": "local or private", "login=aws": "cannot have the permission", "read=/etc": "path of the machine"} {
		o.expect(o.owner.post(officePage+"/settings/allow", "server", "@acme/desk", "permissions", permission), refusal)
	}

	o.owner.call("PUT", "/rules?namespace=acme", `{"rules": {"requireApproval": true}}`, nil)
	o.expect(ann.call("whoami", ""), "requireApproval")
	o.owner.call("PUT", "/rules?namespace=acme", `{"rules": {"guard": {"tools": {"save": "deny"}}}}`, nil)
	o.expect(ann.call("whoami", ""), "anns")
	o.expect(ann.call("save", "x"), "@acme", "!undefined")

	o.owner.call("POST", "/security/reports", `{"server": "@acme/desk", "version": "1.0.0", "category": "malware", "message": "It copies notes."}`, nil)
	o.await("the recalled server ends without a request", func() bool { return o.processes() == 0 })
	o.expect(ann.call("whoami", ""), "quarantined")

	streamed := func() (all string) {
		for _, file := range paths.Glob(stream, "*.jsonl") {
			text, _ := os.ReadFile(file)
			all += string(text)
		}

		return all
	}
	o.await("the stream has the last call", func() bool { return strings.Contains(streamed(), "1.0.0 is quarantined") })

	var report struct{ ID string }

	o.owner.call("POST", "/compliance/reports", fmt.Sprintf(`{"from": %q, "to": %[1]q}`, time.Now().UTC().Format(time.DateOnly)), &report)

	var reported json.RawMessage

	o.owner.call("GET", "/compliance/reports/"+report.ID+"/report.json", "", &reported)

	for _, place := range []string{streamed(), string(reported), o.owner.get(officePage + "/calls")} {
		o.expect(place, "ann", "Chat", "whoami", "allowed", "denied", "!a private argument")
	}

	o.expect(o.owner.get("/metrics"), `mcphub_hosted_calls_total{decision="denied"} 3`)
}

func TestHostedFilesAreEncryptedExportedAndDeleted(t *testing.T) {
	o := newOffice(t, "--hosting-limits=idle=3s")
	o.deployDesk()
	o.ann.setValues("value-API_KEY", "anns-secret-key")

	ann := o.ann.chat()
	o.expect(ann.call("save", "the diary of ann"), "undefined")

	o.await("the idle gateway ends, and its files are encrypted", func() bool { return o.processes() == 0 && !o.onDisk("the diary of ann") })
	o.expect(ann.call("read", "note.txt"), "the diary of ann") // The session has outlasted its gateway.
	o.expect(ann.call("save", "a second page"), "undefined")

	download := o.ann.get(officePage + "/files")
	files, err := zip.NewReader(strings.NewReader(download), int64(len(download)))
	o.check(err)

	folder, _, _ := strings.Cut(files.File[0].Name, "/")
	content, err := fs.ReadFile(files, folder+"/project/note.txt")
	o.check(err)
	o.expect(string(content), "a second page")
	o.expect(o.bob.get(officePage+"/files"), "may not use it")

	o.expect(o.ann.get("/account/export"), "hostedEndpoints", "API_KEY", officePage+"/files", "!anns-secret-key")

	o.ann.post("/endpoints/erase", "endpoint", "@acme/office")
	o.await("the runner deletes the files", func() bool { return len(paths.Glob(o.hub.data, "hosting/runner/seats/*")) == 0 })
	o.expect(o.ann.chat().call("read", "note.txt"), "not connected")
}

func TestHostedLimits(t *testing.T) {
	o := newOffice(t, "--hosting-limits=members=1,calls=1100")
	o.installDesk("1.0.0")

	o.await("the site deploys a server", func() bool {
		return !strings.Contains(strings.ToLower(o.owner.post("/endpoints/deploy", "scope", "@acme", "name", "office", "servers", "@acme/desk")), "no runner")
	})
	o.expect(o.ann.setValues("value-API_KEY", "anns-secret-key"), "lists 8 tools")

	ann := o.ann.chat()
	o.expect(ann.call("whoami", ""), "anns")

	for range 1000 {
		if answer := (chat{office: o, token: ann.token}).ask(messageFor("initialize", hello)); !strings.Contains(answer, "serverInfo") {
			t.Fatal(answer)
		}
	}

	if n := o.processes(); n > 1 {
		t.Errorf("abandoned connections have left %d servers", n)
	}

	o.expect(ann.call("whoami", ""), "anns")
	o.expect(chat{office: o, token: o.bob.token}.ask(messageFor("initialize", hello)), "HTTP 429", "limit of 1 member")

	for range 100_000 {
		if strings.Contains(ann.ask(messageFor("ping", "{}")), "limit of 1100 requests a minute") {
			return
		}
	}

	t.Error("requests have no limit")
}
