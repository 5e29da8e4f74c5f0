package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// exchange is a request of the client on its way through a server. It can outlive the request, because a stateless client
// answers the questions of a server by repeating its request.
type exchange struct {
	destination
	run    *serverConn
	method string
	params json.RawMessage

	call    *pendingCall // call is nil until the request is sent.
	answers chan *jsonrpc.Message

	asTask    bool                        // The gateway waits for the task in place of the client.
	request   string                      // request is the requestKey of a suspended exchange, which the repeated request must match.
	questions map[string]*jsonrpc.Message // questions holds what the client was asked, by the key of the input request.
	expiry    *time.Timer
}

// forward passes a request to its server, and returns the response.
func (s *session) forward(ctx context.Context, m *jsonrpc.Message) (*jsonrpc.Message, error) {
	x, err := s.resume(m)
	if x == nil && err == nil {
		x, err = s.newExchange(ctx, m)
	}

	if err != nil && m.Method == "tools/call" && s.g.Unreached != nil {
		s.g.Unreached(s.ctx, objectOf(m.Params).text("name"))
	}

	if err != nil {
		return nil, err
	}

	for range maxRounds {
		answer, suspended, err := s.await(ctx, x, m)
		if err != nil {
			return answer, err
		}

		if suspended {
			return answer, nil
		}

		again, err := s.prepareRepeat(ctx, x, m, answer.Result)
		if err != nil {
			return nil, err
		}

		if !again {
			return s.expose(x, m, answer), nil
		}

		x.call = nil
	}

	return nil, rpcErrorf(jsonrpc.InternalError, "%s asked for input more than %d times in one request", x.backend.member.Name, maxRounds)
}

func (s *session) newExchange(ctx context.Context, m *jsonrpc.Message) (*exchange, error) {
	t, params, err := s.route(ctx, m)
	if err != nil {
		return nil, err
	}

	s.awaitSecrets(ctx)

	r, err := t.backend.connectFor(ctx)
	if err != nil {
		return nil, rpcErrorf(jsonrpc.InternalError, "%s: %v", t.backend.member.Name, err)
	}

	t.backend.markUsed()

	x := &exchange{destination: t, run: r, method: m.Method, params: params, answers: make(chan *jsonrpc.Message, 1)}

	level := objectOf(s.logLevel())["level"]
	switch {
	case s.isStateless() && r.meta == nil:
		x.params = withoutClientMeta(params)
		x.asTask = m.Method == "tools/call" && t.backend.requiresTask(ctx, t.name)
		if x.asTask {
			x.params = withField(x.params, "task", object{})
		}
	case !s.isStateless() && r.meta != nil && level != nil:
		x.params = withMeta(params, func(meta object) { meta[jsonrpc.MetaLogLevel] = level })
	}

	return x, nil
}

// await sends the request unless the server has it, and waits for the response. If the server has questions for a stateless
// client first, the exchange is suspended, and the response has the questions.
func (s *session) await(ctx context.Context, x *exchange, m *jsonrpc.Message) (_ *jsonrpc.Message, suspended bool, _ error) {
	var asked chan struct{}
	if s.isStateless() && takesInput(m.Method) {
		asked = x.run.asked
	}

	for {
		if asked != nil {
			if questions := x.run.takeQuestions(x.call); len(questions) > 0 {
				answer, err := s.suspend(x, m, questions)
				return answer, true, err
			}
		}

		if err := x.send(m); err != nil {
			return nil, false, rpcErrorf(jsonrpc.InternalError, "%s: %v", x.backend.member.Name, err)
		}

		select {
		case answer := <-x.answers:
			if answer == nil {
				return nil, false, rpcErrorf(jsonrpc.InternalError,
					"%s: %v. The request may have taken effect; the next one starts the server again", x.backend.member.Name, x.run.cause)
			}

			return answer, false, nil
		case <-asked:
		case <-ctx.Done():
			reason, _ := errors.AsType[cancelReason](context.Cause(ctx))
			x.cancel(string(reason))

			return nil, false, ctx.Err()
		}
	}
}

// send sends the request, unless the server has it already.
func (x *exchange) send(m *jsonrpc.Message) error {
	if x.call != nil {
		x.setClientID(m.ID)
		return nil
	}

	x.call = &pendingCall{
		clientID: m.ID,
		token:    metaOf(m.Params)["progressToken"],
		answer:   func(a *jsonrpc.Message) { x.answers <- a },
	}
	_, err := x.run.sendRequest(x.method, x.params, x.call)

	return err
}

// setClientID says to which request of the client the messages of the server belong.
func (x *exchange) setClientID(clientID json.RawMessage) {
	x.run.mu.Lock()
	defer x.run.mu.Unlock()

	if x.call != nil {
		x.call.clientID = clientID
		x.call.suspended = clientID == nil
	}
}

// cancel stops the work of the server.
func (x *exchange) cancel(reason string) {
	if x.call != nil {
		x.run.cancelCall(x.call.id, reason)
	}

	if x.asTask && x.method == "tasks/result" {
		// If this fails, the task expires by itself.
		_, _ = x.run.sendRequest("tasks/cancel", x.params, &pendingCall{answer: func(*jsonrpc.Message) {}})
	}
}

// prepareRepeat reports whether the server needs another request before the client gets a result, and prepares it.
func (s *session) prepareRepeat(ctx context.Context, x *exchange, m *jsonrpc.Message, result json.RawMessage) (bool, error) {
	if x.asTask && x.method == "tools/call" {
		task := createdTask(result)
		if task != nil {
			x.method = "tasks/result"
			x.params = jsonrpc.Encode(object{"taskId": task["taskId"]})
		}

		return task != nil, nil
	}

	if s.isStateless() || !(containsString(result, inputRequired) || containsString(result, "inputRequests")) {
		return false, nil
	}

	asked := objectOf(x.backend.labelInputRequests(x.run, result))
	if asked.text("resultType") != inputRequired {
		return false, nil
	}

	responses, err := s.askAll(ctx, x.backend, m.ID, objectOf(asked["inputRequests"]))
	if err != nil {
		return false, err
	}

	x.params = edited(x.params, func(p object) {
		p["inputResponses"] = jsonrpc.Encode(responses)
		p["requestState"] = asked["requestState"]
		if asked["requestState"] == nil {
			delete(p, "requestState")
		}
	})

	return true, nil
}

// expose returns the response of a server with the names that the client knows.
func (s *session) expose(x *exchange, m, answer *jsonrpc.Message) *jsonrpc.Message {
	result := answer.Result
	b := x.backend
	if !jsonrpc.Present(result) {
		return &jsonrpc.Message{Result: result, Error: answer.Error}
	}

	switch m.Method {
	case "resources/read":
		b.noteRead(x.name)
		result = withExposedURI(result, x.name, objectOf(m.Params).text("uri"))
	case skillsGet, directoryRead:
		if s.onlyBackend() == nil {
			result = b.exposeSkill(result, x.name, objectOf(m.Params).text("uri"))
		}
	case "tools/call", "tasks/result":
		s.rememberLinks(b, result)

		if task := createdTask(result); task != nil {
			x.keepAliveForTask(task)
		}
	}

	return &jsonrpc.Message{Result: b.labelInputRequests(x.run, b.exposeTasks(result))}
}
