package cli_test

import (
	"context"
	"encoding/json"
	"io"
	"reflect"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/mcpm/cli"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// asHost is an AI application that started mcpm mcp. answer returns the user's answer. It is nil for an application
// that cannot ask.
func (w *world) asHost(answer func(text string) string, args ...string) *mcp.ClientSession {
	w.t.Helper()

	if answer == nil {
		return w.asHostWithForms(nil, args...)
	}

	return w.asHostWithForms(func(p *mcp.ElicitParams) *mcp.ElicitResult { return &mcp.ElicitResult{Action: answer(p.Message)} }, args...)
}

func (w *world) asHostWithForms(answer func(*mcp.ElicitParams) *mcp.ElicitResult, args ...string) *mcp.ClientSession {
	w.t.Helper()

	toMcpm, in := io.Pipe()
	out, fromMcpm := io.Pipe()
	ctx, cancel := context.WithCancel(context.WithoutCancel(w.t.Context()))

	ended := make(chan int, 1)
	go func() {
		ended <- cli.Main(ctx, w.env(&term.IO{In: toMcpm, Out: fromMcpm, Err: io.Discard}), append([]string{"mcp"}, args...))
	}()

	var o mcp.ClientOptions
	if answer != nil {
		o.ElicitationHandler = func(_ context.Context, r *mcp.ElicitRequest) (*mcp.ElicitResult, error) {
			return answer(r.Params), nil
		}
	}

	s, err := mcp.NewClient(&mcp.Implementation{Name: "host", Version: "1"}, &o).Connect(ctx, &mcp.IOTransport{Reader: out, Writer: in}, nil)
	if err != nil {
		w.t.Fatal(err)
	}

	w.t.Cleanup(func() {
		_ = s.Close()

		if code := <-ended; code != 0 {
			w.t.Errorf("mcpm mcp ended with %d", code)
		}

		cancel()
	})

	return s
}

// call returns the result of a tool as text and as parsed JSON.
func (w *world) call(s *mcp.ClientSession, tool string, args map[string]any) (text string, failed bool, fields map[string]any) {
	w.t.Helper()

	r, err := s.CallTool(w.t.Context(), &mcp.CallToolParams{Name: tool, Arguments: args})
	if err != nil {
		w.t.Fatalf("%s: %v", tool, err)
	}

	text = r.Content[0].(*mcp.TextContent).Text
	_ = json.Unmarshal([]byte(text), &fields) // An error is plain text.

	return text, r.IsError, fields
}

func TestMCP(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.stock()

	asked, does := "", "decline"
	s := w.asHost(func(text string) string { asked = text; return does })

	if text, failed, fields := w.call(s, "search_servers", map[string]any{"query": "postgres"}); failed || len(fields["servers"].([]any)) == 0 {
		t.Errorf("search: %s", text)
	}

	if text, failed, fields := w.call(s, "get_server", map[string]any{"name": "@acme/postgres"}); failed ||
		(fields["name"] != "acme/postgres" && fields["name"] != "@acme/postgres") {
		t.Errorf("get: %s", text)
	}

	if text, failed, fields := w.call(s, "compare_servers", map[string]any{"names": []string{"@acme/postgres", "io.github.acme/tickets"}}); failed ||
		len(fields["servers"].([]any)) != 2 {
		t.Errorf("compare: %s", text)
	}

	for _, bad := range []struct {
		tool string
		args map[string]any
		want string
	}{
		{"get_server", map[string]any{"name": "--help"}, "not a server name"},
		{"search_servers", map[string]any{"query": "x", "limit": 1000}, "must be 1 to 20"},
		{"compare_servers", map[string]any{"names": []string{"@acme/postgres"}}, "use 2 to 5"},
		{"install_server", map[string]any{"name": "--accept-permissions"}, "not a server name"},
		{"install_server", map[string]any{"name": "@acme/postgres", "host": "--yes"}, "--yes"},
		{"installation", map[string]any{"name": "@acme/unknown"}, "@acme/unknown"},
	} {
		if text, failed, _ := w.call(s, bad.tool, bad.args); !failed || !strings.Contains(text, bad.want) {
			t.Errorf("%s %v: %s", bad.tool, bad.args, text)
		}
	}

	if asked != "" {
		t.Errorf("the person was asked: %s", asked)
	}

	const name = "io.github.acme/tickets"
	if text, failed, fields := w.call(s, "install_server", map[string]any{"name": name}); failed || fields["installed"] != false {
		t.Errorf("declined: %s", text)
	}

	if !strings.Contains(asked, name) || strings.Contains(asked, "No changes were made") {
		t.Errorf("the person was asked %q", asked)
	}

	if _, _, fields := w.call(s, "list_installed", nil); fields["servers"] != nil && len(fields["servers"].([]any)) > 0 {
		t.Errorf("it was installed without consent: %v", fields)
	}

	does = "accept"

	if text, failed, fields := w.call(s, "install_server", map[string]any{"name": name}); failed || fields["installed"] != true {
		t.Errorf("accepted: %s", text)
	}

	if text, _, fields := w.call(s, "list_installed", nil); len(fields["servers"].([]any)) != 1 || fields["global"] != true {
		t.Errorf("list: %s", text)
	}
}

// TestMCPCannotAsk: if an application cannot ask the user, nothing is installed, and the result contains the command to
// run.
func TestMCPCannotAsk(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.stock()
	s := w.asHost(nil, "-C", w.path("shop"))

	text, failed, fields := w.call(s, "install_server", map[string]any{"name": "io.github.acme/tickets@>=0.9.0"})
	if failed || fields["installed"] != false || fields["command"] != "mcpm install 'io.github.acme/tickets@>=0.9.0'" {
		t.Errorf("it said %s", text)
	}

	if _, _, fields := w.call(s, "list_installed", nil); fields["global"] != false || (fields["servers"] != nil && len(fields["servers"].([]any)) > 0) {
		t.Errorf("list: %v", fields)
	}
}

// TestMCPAsksForValues: the form has the plain values that are needed, and there is no question without a need.
func TestMCPAsksForValues(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.hub.add(t, `{"name": "@acme/shop", "version": "1.0.0", "description": "Orders of a shop",
		"servers": {"default": {"command": "shop", "env": {"PORT": "${PORT}", "REGION": "${REGION}", "SHOP_TOKEN": "${SHOP_TOKEN}", "COLOR": "${COLOR}"}}},
		"configuration": {"PORT": {"type": "number", "required": true}, "REGION": {"required": true, "choices": ["eu", "us"]},
			"SHOP_TOKEN": {"required": true, "secret": true}, "COLOR": {"default": "red"}}}`, nil)

	var (
		asked   string
		answers map[string]any
	)

	s := w.asHostWithForms(func(p *mcp.ElicitParams) *mcp.ElicitResult {
		form, _ := json.Marshal(p.RequestedSchema)
		asked = p.Message + string(form)

		return &mcp.ElicitResult{Action: "accept", Content: answers}
	})

	for _, step := range []struct {
		answers     map[string]any
		has, hasNot string
		result      string
	}{
		{map[string]any{"PORT": "many"}, `"enum":["eu","us"]`, `"COLOR"`, "nothing was changed"},
		{map[string]any{"REGION": "eu"}, "Install @acme/shop?", `"SHOP_TOKEN"`, `"needs":["PORT","SHOP_TOKEN"]`},
		{map[string]any{"PORT": "80"}, "Set SHOP_TOKEN in a terminal", `"REGION"`, `"needs":["SHOP_TOKEN"]`},
		{nil, "", "shop", `"command":"mcpm config --global @acme/shop"`},
	} {
		asked, answers = "", step.answers

		text, _, _ := w.call(s, "install_server", map[string]any{"name": "@acme/shop"})
		if !strings.Contains(text, step.result) || !strings.Contains(asked, step.has) || strings.Contains(asked, step.hasNot) {
			t.Errorf("%v: the user was asked %q, and the result is %s", step.answers, asked, text)
		}
	}

	if _, out, _ := w.mcpm("config", "-g", "@acme/shop", "--get", "REGION"); out != "eu\n" {
		t.Errorf("REGION is %q", out)
	}
}

// TestMCPSearchIsShort: the model reads a summary, and programs still get every field.
func TestMCPSearchIsShort(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.hub.add(t, strings.Replace(postgres1, "Read-only SQL", strings.Repeat("Read-only SQL. ", 30), 1), nil)

	r, err := w.asHost(nil).CallTool(t.Context(), &mcp.CallToolParams{Name: "search_servers", Arguments: map[string]any{"query": "postgres"}})
	if err != nil {
		t.Fatal(err)
	}

	if text := r.Content[0].(*mcp.TextContent).Text; len(r.Content) != 1 || len(text) > 400 || !strings.Contains(text, `"name":"@acme/postgres"`) {
		t.Errorf("%d texts; the first has %d bytes: %s", len(r.Content), len(text), text)
	}

	var want any

	_, out, _ := w.mcpm("search", "postgres", "--json")
	if err := json.Unmarshal([]byte(out), &want); err != nil || !reflect.DeepEqual(r.StructuredContent, want) {
		t.Errorf("the structured content is %v, want %s", r.StructuredContent, out)
	}
}
