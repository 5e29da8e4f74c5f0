package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"sync/atomic"
	"time"
)

const (
	greeting    = `{"protocolVersion":"2025-06-18","capabilities":{},"clientInfo":{"name":"bench","version":"1"}}`
	initialized = `{"jsonrpc":"2.0","method":"notifications/initialized"}`
)

var (
	client = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 32}, Timeout: time.Minute}
	lastID atomic.Int64
)

func request(method, params string) string {
	return fmt.Sprintf(`{"jsonrpc":"2.0","id":%d,"method":%q,"params":%s}`, lastID.Add(1), method, params)
}

func echo(tool string) string {
	return request("tools/call", `{"name":"`+tool+`","arguments":{"message":"hello"}}`)
}

func isEcho(answer []byte) bool { return bytes.Contains(answer, []byte("Echo: hello")) }

// session is a client over streamable HTTP.
type session struct{ url, token, tool, id string }

type answer struct {
	body    []byte
	session string
}

func (s *session) post(message string) (answer, error) {
	req, err := http.NewRequest(http.MethodPost, s.url, strings.NewReader(message))
	if err != nil {
		return answer{}, err
	}

	req.Header = http.Header{"Content-Type": {"application/json"}, "Accept": {"application/json, text/event-stream"}, "Authorization": {"Bearer " + s.token}}
	if s.id != "" {
		req.Header.Set("Mcp-Session-Id", s.id)
	}

	resp, err := client.Do(req)
	if err != nil {
		return answer{}, err
	}
	defer resp.Body.Close()

	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return answer{}, err
	}

	if resp.StatusCode >= http.StatusMultipleChoices {
		return answer{}, fmt.Errorf("%s: %s: %s", s.url, resp.Status, body)
	}

	return answer{body, resp.Header.Get("Mcp-Session-Id")}, nil
}

func (s *session) initialize() error {
	s.id = ""

	got, err := s.post(request("initialize", greeting))
	if err != nil {
		return err
	}

	s.id = got.session
	_, err = s.post(initialized)

	return err
}

func (s *session) call() error {
	got, err := s.post(echo(s.tool))
	if err != nil {
		return err
	}

	if !isEcho(got.body) {
		return fmt.Errorf("the call failed: %s", got.body)
	}

	return nil
}

// startAlone starts the server with npx, and returns a function that calls it over stdio.
func (h *hub) startAlone() (call func() error, stop func(), _ error) {
	cmd := exec.Command("npx", "--yes", strings.TrimPrefix(server, "npm:"))

	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, nil, err
	}

	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, nil, err
	}

	if err := cmd.Start(); err != nil {
		return nil, nil, err
	}

	lines := bufio.NewScanner(out)
	call = func() error {
		fmt.Fprintln(in, echo("echo"))

		for lines.Scan() {
			if isEcho(lines.Bytes()) {
				return nil
			}
		}

		return errors.New("the server has ended")
	}

	fmt.Fprintf(in, "%s\n%s\n", request("initialize", greeting), initialized)

	return call, func() { _ = in.Close() }, call()
}
