package tools_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/hub/api/tools"
	"github.com/mcphub/mcphub/internal/hub/hubtest/company"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/bleveindex"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/search"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

type fixture struct {
	*company.Company
	t       *testing.T
	session *mcp.ClientSession
}

// newFixture returns a client of a hub with @acme/open and @acme/weather. Reading a scan fails with scanErr.
func newFixture(t *testing.T, scanErr error) *fixture {
	t.Helper()

	c := company.New(t)
	_, err := c.Registry.Publishing.Publish(t.Context(), c.Actor("owner"), registry.Publish{Format: core.FormatMCP, Manifest: []byte(`{
		"name": "@acme/weather", "version": "1.0.0", "description": "Tells the weather.",
		"servers": {"default": {"url": "https://mcp.example.com/weather", "capabilities": {"tools": ["query", {"name": "forecast", "description": "Looks ahead"}]}}}}`)})
	c.Must(err)

	index, err := bleveindex.Open("")
	c.Must(err)
	t.Cleanup(func() { index.Close() })

	finder := search.New(search.Config{Store: c.Store, Index: index, Log: c.Log, Worker: "test"})
	c.Must(finder.Reindex(t.Context()))

	server := testenv.Server(t, tools.New(tools.Config{
		Registry: c.Registry, Search: finder, BaseURL: company.BaseURL, Log: c.Log,
		Security: func(context.Context, *core.Version) (findings.Scored, error) {
			return new(findings.Report).Scored(findings.Origin{}), scanErr
		},
	}))

	client := mcp.NewClient(&mcp.Implementation{Name: "tester", Version: "1"}, nil)
	session, err := client.Connect(t.Context(), &mcp.StreamableClientTransport{Endpoint: server.URL}, nil)
	c.Must(err)
	t.Cleanup(func() { session.Close() })

	return &fixture{Company: c, t: t, session: session}
}

// call decodes the result of a tool into out, or returns the error that the model sees.
func (f *fixture) call(tool, args string, out any) error {
	result, err := f.session.CallTool(f.t.Context(), &mcp.CallToolParams{Name: tool, Arguments: json.RawMessage(args)})
	if err != nil {
		return err
	}

	text := result.Content[0].(*mcp.TextContent).Text
	if result.IsError {
		return errors.New(text)
	}

	return json.Unmarshal([]byte(text), out)
}

func TestSearchServers(t *testing.T) {
	t.Parallel()

	type server struct{ Name, Page string }

	type result struct {
		Servers []server
		Total   int
	}

	f := newFixture(t, nil)
	want := result{Servers: []server{{"@acme/weather", company.BaseURL + "/servers/@acme/weather"}}, Total: 1}

	for _, args := range []string{`{"query": "weather", "limit": 1}`, `{"query": "tool:forecast"}`} {
		var got result
		f.Must(f.call("search_servers", args, &got))
		f.WantEqual(args, got, want)
	}
}

func TestQueryIsLimitedInCharacters(t *testing.T) {
	t.Parallel()

	f := newFixture(t, nil)
	find := func(query string) error {
		return f.call("search_servers", fmt.Sprintf(`{"query": %q}`, query), new(any))
	}

	f.WantKind("500 letters of two bytes", find(strings.Repeat("я", 500)), "")
	f.WantEqual("the error for 501", fmt.Sprint(find(strings.Repeat("я", 501))), "query has 501 characters; the maximum is 500")
}

func TestGetServer(t *testing.T) {
	t.Parallel()

	type capability struct{ Type, Name, Description string }

	type result struct {
		Name         string
		Versions     []string
		Capabilities []capability
	}

	f := newFixture(t, nil)

	var got result
	f.Must(f.call("get_server", `{"name": "acme/weather", "version": "1.0.0"}`, &got))
	f.WantEqual("the server", got, result{"@acme/weather", []string{"1.0.0"}, []capability{{"tool", "forecast", "Looks ahead"}, {"tool", "query", ""}}})
}

func TestCompareServers(t *testing.T) {
	t.Parallel()

	type server struct {
		Name string
		Only []string
	}

	type result struct {
		Servers []server
		Shared  []string
	}

	f := newFixture(t, nil)

	var got result
	f.Must(f.call("compare_servers", `{"names": ["@acme/weather", "@acme/open"]}`, &got))
	f.WantEqual("the comparison", got, result{[]server{{"@acme/open", nil}, {"@acme/weather", []string{"tool forecast"}}}, []string{"tool query"}})
}

func TestInstallation(t *testing.T) {
	t.Parallel()

	type result struct{ Command, File string }

	f := newFixture(t, nil)

	for args, want := range map[string]result{
		`{"name": "@acme/open"}`:                   {"mcpm install @acme/open", ""},
		`{"name": "@acme/open", "host": "cursor"}`: {"mcpm install -g @acme/open --host cursor", "~/.cursor/mcp.json"},
	} {
		var got result
		f.Must(f.call("installation", args, &got))
		f.WantEqual(args, got, want)
	}
}

func TestErrorsForTheModel(t *testing.T) {
	t.Parallel()

	f := newFixture(t, errors.New("the database on db.internal is down"))

	for _, test := range []struct{ tool, args, want string }{
		{"search_servers", `{"query": " "}`, "query is empty; describe what the server should do"},
		{"search_servers", `{"query": "x", "limit": 99}`, "limit must be between 1 and 20, not 99"},
		{"search_servers", `{}`, "query"},
		{"get_server", `{"name": "@acme/nothing"}`, "@acme/nothing"},
		{"get_server", `{"name": "@acme/open", "version": "9.9.9"}`, "9.9.9"},
		{"compare_servers", `{"names": ["@acme/open", "@acme/open"]}`, "compare 2 to 5 servers, not 1"},
		{"installation", `{"name": "@acme/open", "host": "curser"}`, "supported applications: "},
	} {
		if err := f.call(test.tool, test.args, new(any)); !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s %s: got %v, want an error with %q", test.tool, test.args, err, test.want)
		}
	}

	err := f.call("get_server", `{"name": "@acme/open"}`, new(any))
	f.WantEqual("an internal error", fmt.Sprint(err), "the hub is unavailable; try again later")
}
