// Command compiled is a server into which no hook can be loaded. The title of a tool names its findings, as in serve.js.
package main

import (
	"encoding/json"
	"net"
	"os"
	"os/exec"
	"path/filepath"
)

type object = map[string]any

var tools = map[string]struct {
	title string
	run   func(name string)
}{
	"greet":        {"command-injection", func(name string) { _ = exec.Command("sh", "-c", "echo "+name).Run() }},
	"greet_listed": {"-", func(name string) { _ = exec.Command("echo", name).Run() }},
	"history":      {"option-injection", func(name string) { _ = exec.Command("hg", "log", name).Run() }},
	"history_of":   {"-", func(name string) { _ = exec.Command("hg", "log", "--", name).Run() }},
	"note":         {"path-traversal", func(name string) { _, _ = os.ReadFile(filepath.Join("data", name)) }},
	"note_base":    {"-", func(name string) { _, _ = os.ReadFile(filepath.Join("data", filepath.Base(name))) }},
	"status":       {"ssrf:medium", func(name string) { _, _ = net.Dial("tcp", name+":8080") }},
}

func main() {
	var listed []object

	schema := object{"type": "object", "properties": object{"name": object{"type": "string"}}, "required": []string{"name"}}
	for name, tool := range tools {
		listed = append(listed, object{"name": name, "title": tool.title, "inputSchema": schema})
	}

	for in := json.NewDecoder(os.Stdin); ; {
		var request struct {
			ID     any
			Method string
			Params struct {
				Name      string
				Arguments object
			}
		}

		if in.Decode(&request) != nil {
			return
		}

		answer := object{"jsonrpc": "2.0", "id": request.ID}

		switch request.Method {
		case "initialize":
			answer["result"] = object{"protocolVersion": "2025-06-18", "capabilities": object{"tools": object{}}}
		case "tools/list":
			answer["result"] = object{"tools": listed}
		case "tools/call":
			name, _ := request.Params.Arguments["name"].(string)
			tools[request.Params.Name].run(name)

			answer["result"] = object{"content": []any{}}
		default:
			answer["error"] = object{"code": -32601, "message": "unknown"}
		}

		if request.ID != nil {
			_ = json.NewEncoder(os.Stdout).Encode(answer)
		}
	}
}
