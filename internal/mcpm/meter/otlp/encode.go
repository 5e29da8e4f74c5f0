package otlp

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/mcpm/meter"
)

// object is a message of OTLP in its JSON encoding, in which integers of 64 bits are strings and IDs are hexadecimal.
type object = map[string]any

// attribute is not an object, because each span has a dozen of them.
type attribute struct {
	Key   string   `json:"key"`
	Value anyValue `json:"value"`
}

type anyValue struct {
	Text   string `json:"stringValue,omitempty"`
	Number string `json:"intValue,omitempty"`
	Flag   bool   `json:"boolValue,omitempty"`
}

type attributes []attribute

// add adds a text, unless it is empty.
func (a *attributes) add(key, text string) {
	if text != "" {
		*a = append(*a, attribute{key, anyValue{Text: text}})
	}
}

func (a *attributes) addNumber(key string, n int) {
	*a = append(*a, attribute{key, anyValue{Number: strconv.Itoa(n)}})
}

func nanos(t time.Time) string { return strconv.FormatInt(t.UnixNano(), 10) }

// labels are the attributes that spans and metrics share.
type labels struct {
	Peer

	method, target, protocol, failure string
	overflow                          bool
}

func labelsOf(p *Peer, op *meter.Operation) labels {
	return labels{Peer: *p, method: op.Method, target: op.Target, protocol: op.Protocol, failure: op.Error}
}

func (l labels) attributes() (a attributes) {
	if l.overflow {
		return attributes{{"otel.metric.overflow", anyValue{Flag: true}}}
	}

	a.add("mcp.method.name", l.method)
	a.add("mcp.protocol.version", l.protocol)
	a.add("error.type", l.failure)
	a.add("mcpm.server.name", l.Server)
	a.add("mcpm.server.version", l.Version)

	if _, err := strconv.Atoi(l.failure); err == nil {
		a.add("rpc.response.status_code", l.failure)
	}

	if l.method == "tools/call" {
		a.add("gen_ai.operation.name", "execute_tool")
		a.add("gen_ai.tool.name", l.target)
	} else {
		a.add("gen_ai.prompt.name", l.target)
	}

	if !l.HTTP {
		a.add("network.transport", "pipe")
		return a
	}

	a.add("network.transport", "tcp")
	a.add("network.protocol.name", "http")

	if u, err := url.Parse(l.URL); err == nil && u.Host != "" {
		port, _ := strconv.Atoi(cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme]))

		a.add("server.address", u.Hostname())
		a.addNumber("server.port", port)
	}

	return a
}

// These are values of OTLP's SpanKind and StatusCode.
const (
	serverKind  = 2
	clientKind  = 3
	errorStatus = 2
)

// span has no arguments, results, URIs, or messages of errors, because they can hold the user's data.
func (f finished) span() object {
	a := labelsOf(f.peer, f.Operation).attributes()
	a.add("jsonrpc.request.id", f.ID)

	if f.IsCall() {
		a.addNumber("mcpm.tool.request.size", f.BytesIn)
		a.addNumber(resultSize.name, f.BytesOut)
		a.addNumber(resultTokens.name, f.Tokens)
	}

	own := traceparent(f.Trace)
	span := object{
		"traceId": own.trace(), "spanId": own.span(), "name": strings.TrimSpace(f.Method + " " + f.Target), "kind": clientKind,
		"startTimeUnixNano": nanos(f.Begun), "endTimeUnixNano": nanos(f.Begun.Add(f.Took)), "attributes": a,
	}

	if parent := parseTraceparent(f.Parent); parent != "" {
		span["parentSpanId"] = parent.span()
	}

	if f.peer.Inbound {
		span["kind"] = serverKind
	}

	if f.Error != "" {
		span["status"] = object{"code": errorStatus}
	}

	return span
}

func (e *Exporter) takeSpans() (requests []object) {
	e.mu.Lock()
	queue := e.queue
	e.queue = nil
	e.mu.Unlock()

	for batch := range slices.Chunk(queue, batchSize) {
		var spans []object
		for _, f := range batch {
			spans = append(spans, f.span())
		}

		requests = append(requests, e.request("Spans", "spans", spans))
	}

	return requests
}

// request wraps spans or metrics. The instance tells apart the totals of processes that run at once.
func (e *Exporter) request(signal, key string, items []object) object {
	var resource attributes
	for name, value := range e.config.resource {
		resource.add(name, value)
	}

	if e.config.resource["service.instance.id"] == "" {
		resource.add("service.instance.id", e.instance)
	}

	scope := object{"scope": object{"name": "mcpm"}, key: items}

	return object{"resource" + signal: []object{{"resource": object{"attributes": resource}, "scope" + signal: []object{scope}}}}
}
