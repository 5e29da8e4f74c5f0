package guard

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// Failure is a call of a tool that failed.
type Failure struct {
	Tool      string
	Arguments []string // Arguments holds the strings in the call's arguments that are short enough to be paths.
	Message   string
	Begun     time.Time
}

const (
	maxFailure   = 32 << 10 // maxFailure limits the bytes of a response that is read as an error.
	maxArguments = 64       // maxArguments limits the texts in a Failure.
	maxPath      = 4096
)

// unmarkedError matches results of the many servers that report errors without isError.
var unmarkedError = lazyregexp.New(
	`(?i)^\W{0,8}(error|fatal|failed|cannot|could not|unable)\b|^\{\s*"success":\s*false|` +
		`^[^\n]*(does not exist|not found|no such file|not a (valid )?(git repository|directory)|read-only file system)`)

// wrapsError reports whether a text is a JSON object that describes a failure, such as a whole result with isError.
func wrapsError(text string) bool {
	var fields map[string]any
	if json.Unmarshal([]byte(text), &fields) != nil {
		return false
	}

	switch problem := fields["error"].(type) {
	case string:
		if problem != "" {
			return true
		}
	case map[string]any:
		if len(problem) > 0 {
			return true
		}
	}

	return fields["isError"] == true || fields["error"] == true || fields["success"] == false || fields["ok"] == false || fields["status"] == "error"
}

// errorMessageOf returns the message of a response that reports an error.
func errorMessageOf(line []byte) (message string, failed bool) {
	var response struct {
		Error *struct {
			Message string `json:"message"`
		} `json:"error"`
		Result struct {
			IsError bool `json:"isError"`
			Content []struct {
				Text string `json:"text"`
			} `json:"content"`
		} `json:"result"`
	}

	if len(line) > maxFailure || json.Unmarshal(line, &response) != nil {
		return "", false
	}

	if response.Error != nil {
		return response.Error.Message, true
	}

	var texts []string
	for _, c := range response.Result.Content {
		texts = append(texts, c.Text)
	}

	message = strings.Join(texts, "\n")

	return message, response.Result.IsError || unmarkedError.MatchString(message[:min(len(message), 300)]) || wrapsError(message)
}

// pathCandidates returns the first texts in the arguments of a call that are short enough for a path.
func pathCandidates(arguments json.RawMessage) []string {
	var (
		out   []string
		visit func(any)
		all   any
	)

	visit = func(v any) {
		switch v := v.(type) {
		case string:
			if len(v) <= maxPath && len(out) < maxArguments {
				out = append(out, v)
			}
		case []any:
			for _, item := range v {
				visit(item)
			}
		case map[string]any:
			for _, key := range slices.Sorted(maps.Keys(v)) {
				visit(v[key])
			}
		}
	}

	if json.Unmarshal(arguments, &all) == nil {
		visit(all)
	}

	return out
}

// withNotes adds texts to the result or the error of a response.
func withNotes(line []byte, notes []string) []byte {
	top, err := parseObject(line, envelopeNames...)
	if err != nil || len(notes) == 0 {
		return line
	}

	if e, err := parseObject(top["error"]); err == nil && e["message"] != nil {
		e["message"] = jsonrpc.Encode(stringValue(e["message"]) + "\n" + strings.Join(notes, "\n"))
		top["error"] = jsonrpc.Encode(e)

		return jsonrpc.Encode(top)
	}

	var content []json.RawMessage

	result, err := parseObject(top["result"])
	if err != nil || json.Unmarshal(result["content"], &content) != nil {
		return line
	}

	for _, text := range notes {
		content = append(content, jsonrpc.Encode(map[string]string{"type": "text", "text": text}))
	}

	result["content"] = jsonrpc.Encode(content)
	top["result"] = jsonrpc.Encode(result)

	return jsonrpc.Encode(top)
}
