package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/lib/testenv"
	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/rogpeppe/go-internal/testscript"
)

// application is a client that stays connected between the commands of a script.
type application struct {
	*mcp.ClientSession
	questions chan string
}

var applications sync.Map

// "connect PROTOCOL ANSWER COMMAND..." starts a server for "use", in place of the one before. The user gives the answer
// to every question; with "mute", the application cannot ask.
func cmdConnect(ts *testscript.TestScript, _ bool, args []string) {
	a, options := &application{questions: make(chan string, 20)}, &mcp.ClientOptions{}

	if args[1] != "mute" {
		options.ElicitationHandler = func(_ context.Context, r *mcp.ElicitRequest) (*mcp.ElicitResult, error) {
			a.questions <- r.Params.Message
			return &mcp.ElicitResult{Action: "accept", Content: map[string]any{"answer": args[1]}}, nil
		}
	}

	var err error

	client := mcp.NewClient(&mcp.Implementation{Name: "e2e", Version: "1"}, options)
	a.ClientSession, err = client.Connect(context.Background(), transportTo(ts, args[2:], io.Discard), &mcp.ClientSessionOptions{ProtocolVersion: args[0]})
	ts.Check(err)
	ts.Defer(func() { _ = a.Close() })

	if before, ok := applications.Swap(ts, a); ok {
		_ = before.(*application).Close()
	}
}

// "use TOOL JSON" calls a tool, and prints its result or error. Questions to the user go to stderr.
func cmdUse(ts *testscript.TestScript, neg bool, args []string) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()

	found, _ := applications.Load(ts)
	a := found.(*application)

	res, err := a.CallTool(ctx, &mcp.CallToolParams{Name: args[0], Arguments: json.RawMessage(args[1])})
	if err != nil {
		res = &mcp.CallToolResult{IsError: true, Content: []mcp.Content{&mcp.TextContent{Text: err.Error()}}}
	}

	for _, c := range res.Content {
		fmt.Fprintln(ts.Stdout(), c.(*mcp.TextContent).Text)
	}

	for len(a.questions) > 0 {
		fmt.Fprintln(ts.Stderr(), <-a.questions)
	}

	if res.IsError != neg {
		ts.Fatalf("the tool's isError is %v", res.IsError)
	}
}

// "freeport NAME" sets a variable to a free port below those that the kernel picks, like one that a server has chosen.
func cmdFreePort(ts *testscript.TestScript, _ bool, args []string) {
	ts.Setenv(args[0], strconv.Itoa(testenv.Port()))
}

// "until TEXT TOOL JSON" calls a tool until its result contains a text, for at most 30 seconds.
func cmdUntil(ts *testscript.TestScript, _ bool, args []string) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()

	found, _ := applications.Load(ts)

	for last := ""; !strings.Contains(last, args[0]); time.Sleep(100 * time.Millisecond) {
		if ctx.Err() != nil {
			ts.Fatalf("the result is still %s", last)
		}

		res, err := found.(*application).CallTool(ctx, &mcp.CallToolParams{Name: args[1], Arguments: json.RawMessage(args[2])})
		if last = fmt.Sprint(err); err == nil {
			last = res.Content[0].(*mcp.TextContent).Text
		}
	}
}
