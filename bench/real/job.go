package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// bench is a new user with an empty project.
type bench struct {
	mcpm, web string
	show      bool

	home, dir, port string
	questions       atomic.Int64 // questions counts the questions in the application.
}

func (b *bench) expand(text string) string {
	return strings.NewReplacer("$DIR", b.dir, "$WEB", b.web, "$PORT", b.port, "$IMAGE", strings.TrimPrefix(b.web, "http://")+"/real/example").Replace(text)
}

func (b *bench) command(ctx context.Context, words ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Dir = b.dir
	cmd.Env = append(os.Environ(), "HOME="+b.home, "MCPM_HOME="+filepath.Join(b.home, ".mcpm"), "MCPM_SECRETS=file", "MCPM_PRIVATE_DOWNLOADS=1",
		"DIR="+b.dir, "WEB="+b.web, "PORT="+b.port)

	if words[0] == b.mcpm {
		cmd.Env = append(cmd.Env, "HTTPS_PROXY="+b.web, "HTTP_PROXY="+b.web, "NO_PROXY=127.0.0.1")
	}

	return cmd
}

func (b *bench) do(words ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()

	var errs strings.Builder

	cmd := b.command(ctx, words...)
	cmd.Stderr = &errs

	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s", words[1], err, &errs)
	}

	return out, nil
}

func (b *bench) run(t try) (err error) {
	if b.home, err = os.MkdirTemp("", "real-*"); err != nil {
		return err
	}
	defer os.RemoveAll(b.home)

	b.dir = filepath.Join(b.home, "project")
	if err := os.Mkdir(b.dir, 0o755); err != nil {
		return err
	}

	stop, err := b.serve(t.service)
	if err != nil {
		return err
	}
	defer stop()

	if t.image != "" {
		if _, err := b.do("sh", "-c", imageScript, "image", t.image, b.expand("$IMAGE")); err != nil {
			return err
		}
	}

	for _, line := range t.setup {
		if _, err := b.do("sh", "-c", line); err != nil {
			return err
		}
	}

	out, err := b.do(b.mcpm, "install", "--yes", "--allow-builds", "--no-hosts", "--json", b.expand(t.command))
	if err != nil {
		return err
	}

	var result struct{ Installed []struct{ Name string } }
	if err := json.Unmarshal(out, &result); err != nil || len(result.Installed) != 1 {
		return fmt.Errorf("mcpm install printed %s", out)
	}

	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()

	var errs strings.Builder

	cmd := b.command(ctx, b.mcpm, "run", result.Installed[0].Name)
	cmd.Stderr = &errs

	if err := b.job(ctx, t, cmd); err != nil {
		return fmt.Errorf("%w; %s", err, errs.String()[max(0, errs.Len()-500):])
	}

	_, err = b.do("sh", "-c", t.check)

	return err
}

// job calls the tools and looks at the last result.
func (b *bench) job(ctx context.Context, t try, cmd *exec.Cmd) error {
	client := mcp.NewClient(&mcp.Implementation{Name: "real", Version: "1"}, &mcp.ClientOptions{ElicitationHandler: b.answer})

	s, err := client.Connect(ctx, &mcp.CommandTransport{Command: cmd}, nil)
	if err != nil {
		return err
	}
	defer s.Close()

	for tool, err := range s.Tools(ctx, nil) {
		if err != nil {
			return err
		}

		if schema, ok := tool.InputSchema.(map[string]any); ok && b.show {
			fmt.Printf("  %s %v\n", tool.Name, schema["required"])
		}
	}

	for i, call := range t.calls {
		tool, input, _ := strings.Cut(b.expand(call), " ")

		res, err := s.CallTool(ctx, &mcp.CallToolParams{Name: tool, Arguments: json.RawMessage(input)})
		if err != nil {
			return err
		}

		text, err := json.Marshal(res.Content)
		if err != nil {
			return err
		}

		if res.IsError || (i == len(t.calls)-1 && !strings.Contains(string(text), t.want)) {
			return fmt.Errorf("the result is %.400s", text)
		}
	}

	return nil
}

func (b *bench) answer(_ context.Context, r *mcp.ElicitRequest) (*mcp.ElicitResult, error) {
	b.questions.Add(1)

	if b.show {
		fmt.Println("  ?", r.Params.Message)
	}

	return &mcp.ElicitResult{Action: "accept", Content: map[string]any{"answer": "once"}}, nil
}
