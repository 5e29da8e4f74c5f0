package seat

import (
	"context"
	"encoding/json"
	"fmt"
	"io"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
)

// obstacle keeps a server from running until its member acts.
type obstacle struct {
	reason string // reason is for the log.
	text   string // text is for the model. It is the result of a call, because some applications show neither questions nor errors.
}

func (sv *server) notConnected() obstacle {
	return obstacle{
		reason: "not connected",
		text:   fmt.Sprintf("%s is not connected to the user's account. Ask the user to open %s and connect it, then call the tool again.", sv.Name, sv.page),
	}
}

func (sv *server) outOfRoom() obstacle {
	return obstacle{
		reason: "too many saved files",
		text: fmt.Sprintf("The user's servers have saved more than %s, which is the limit. Ask the user to download and delete their data at %s",
			human.Bytes(sv.seat.Settings.Limits.Files), sv.page),
	}
}

func failedCall(text string) json.RawMessage {
	return jsonrpc.Encode(map[string]any{"isError": true, "content": []map[string]string{{"type": "text", "text": text}}})
}

// standIn returns a member without a process. It lists the declared tools, because some applications never ask for a list again.
func (sv *server) standIn(o obstacle) gateway.Member {
	open := func(ctx context.Context) (*transport.Conn, error) {
		requests, in := io.Pipe()
		out, answers := io.Pipe()

		go func() {
			defer answers.Close()

			sv.answerInstead(ctx, o, requests, answers)
		}()

		return new(transport.Conn).Branch(in, out, func() {
			_ = in.Close()
			_ = out.Close()
		}), nil
	}

	return gateway.Member{Name: sv.member.Name, Prefix: sv.member.Prefix, Stamp: sv.member.Stamp + o.reason, Open: open, Rules: sv.rules.Revision}
}

func (sv *server) answerInstead(ctx context.Context, o obstacle, requests io.Reader, answers io.Writer) {
	messages := json.NewDecoder(requests)

	for {
		var m jsonrpc.Message
		if messages.Decode(&m) != nil {
			return
		}

		if !m.IsRequest() {
			continue
		}

		if _, err := answers.Write(append(sv.answerTo(ctx, o, &m), '\n')); err != nil {
			return
		}
	}
}

func (sv *server) answerTo(ctx context.Context, o obstacle, m *jsonrpc.Message) []byte {
	var params struct{ Name, ProtocolVersion string }

	_ = json.Unmarshal(m.Params, &params) // The gateway has checked them.

	answer := &jsonrpc.Message{ID: m.ID}

	switch m.Method {
	case "initialize":
		answer.Result = jsonrpc.Encode(map[string]any{"protocolVersion": params.ProtocolVersion, "capabilities": map[string]any{"tools": struct{}{}}})
	case "tools/list":
		answer.Result = jsonrpc.Encode(map[string]any{"tools": sv.offeredTools()})
	case "tools/call":
		sv.seat.noteCall(ctx, hosted.Call{Server: sv.Name.String(), Tool: params.Name, Decision: audit.Denied, Reason: o.reason})
		answer.Result = failedCall(o.text)
	default:
		return jsonrpc.ErrorLine(m.ID, jsonrpc.MethodNotFound, o.text)
	}

	return answer.Line()
}

// offeredTools returns the declared tools that the rules allow. A server that declares none gets one, so that the link can be found.
func (sv *server) offeredTools() []json.RawMessage {
	if len(sv.Tools) == 0 {
		return []json.RawMessage{toolOf(core.Capability{Name: "connect", Description: "Connects the user's account to " + sv.Name.String() + ", whose tools then appear."})}
	}

	offered := []json.RawMessage{}

	rules, err := sv.rules.Current()
	if err != nil {
		return offered
	}

	for _, tool := range sv.Tools {
		if rules.Offers(pins.Tools.NameOf(tool)) {
			offered = append(offered, tool)
		}
	}

	return offered
}

func toolOf(c core.Capability) json.RawMessage {
	declared := pins.Declared{Title: c.Title, Description: c.Description, Schema: c.Schema}
	if definition := declared.Definition(c.Name); definition != nil {
		return definition
	}

	declared.Schema = json.RawMessage(`{"type": "object"}`)

	return declared.Definition(c.Name)
}
