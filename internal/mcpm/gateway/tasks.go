package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// A task is a call that continues after its response (MCP 2025-11-25, and the extension of SEP-2663). Clients see its ID as
// "PREFIX:ID". The prefix keeps the IDs of two servers apart, and identifies the server after the gateway has restarted.

const (
	taskTime      = 24 * time.Hour // taskTime limits how long a task keeps its server from being stopped.
	maxTaskTokens = 1000
)

// resolveTask returns the server of a task.
func (s *session) resolveTask(id string) (destination, error) {
	prefix, own, ok := strings.Cut(id, ":")
	if b := s.backendWithPrefix(prefix); ok && b != nil {
		return destination{b, own}, nil
	}

	return destination{}, s.g.missing(jsonrpc.InvalidParams, prefix, "no server has the task %q", id)
}

// exposeTasks returns a result or the params of a server's message with the IDs of tasks that the client knows.
func (b *backend) exposeTasks(raw json.RawMessage) json.RawMessage {
	return renameTasks(raw, func(id string) string { return b.member.Prefix + ":" + id })
}

// unprefixTasks reverses exposeTasks.
func (b *backend) unprefixTasks(raw json.RawMessage) json.RawMessage {
	return renameTasks(raw, func(id string) string { return strings.TrimPrefix(id, b.member.Prefix+":") })
}

// renameTasks changes the ID of a task in each place in which MCP has one, and not in the data of a tool.
func renameTasks(raw json.RawMessage, rename func(string) string) json.RawMessage {
	if !containsString(raw, "taskId") {
		return raw
	}

	changed := false
	inTask := func(task object) {
		if id := task.text("taskId"); id != "" {
			task["taskId"] = jsonrpc.Encode(rename(id))
			changed = true
		}
	}

	out := edited(raw, func(o object) {
		inTask(o)

		if jsonrpc.Present(o["task"]) && objectOf(o["task"])["taskId"] != nil {
			o.edit("task", inTask)
		}

		if metaOf(raw)[jsonrpc.MetaRelatedTask] != nil {
			o.edit("_meta", func(meta object) { meta.edit(jsonrpc.MetaRelatedTask, inTask) })
		}
	})
	if !changed {
		return raw
	}

	return out
}

// createdTask returns the task with which a server answered a call, or nil.
func createdTask(result json.RawMessage) object {
	if !containsString(result, "taskId") {
		return nil
	}

	task := objectOf(result)
	if task.text("resultType") != "task" {
		task = objectOf(task["task"])
	}

	if task.text("taskId") == "" {
		return nil
	}

	return task
}

// keepAliveForTask keeps the server running, and passes on its progress, while a task can exist.
func (x *exchange) keepAliveForTask(task object) {
	life := taskTime

	for _, key := range []string{"ttl", "ttlMs"} {
		if ms, err := strconv.ParseInt(string(task[key]), 10, 32); err == nil {
			life = min(life, time.Duration(ms)*time.Millisecond)
		}
	}

	x.backend.mu.Lock()
	if until := time.Now().Add(life); until.After(x.backend.busyUntil) {
		x.backend.busyUntil = until
	}
	x.backend.mu.Unlock()

	x.run.mu.Lock()
	defer x.run.mu.Unlock()

	if len(x.run.taskTokens) >= maxTaskTokens {
		clear(x.run.taskTokens)
	}

	if x.call.token != nil {
		x.run.taskTokens[string(x.call.token)] = true
	}
}

// listTasks returns the tasks of all running servers on one page.
func (s *session) listTasks(ctx context.Context) (any, error) {
	var (
		tasks = []json.RawMessage{}
		errs  []error
	)

	s.eachRunning(func(b *backend, r *serverConn) {
		if !b.supports("tasks") {
			return
		}

		ctx, cancel := context.WithTimeout(ctx, listTime)
		defer cancel()

		own, err := r.listAllPages(ctx, kind{method: "tasks/list", field: "tasks"})
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", b.member.Name, err))
		}

		for _, task := range own {
			tasks = append(tasks, b.exposeTasks(task))
		}
	})

	return map[string]any{"tasks": tasks}, errors.Join(errs...)
}

// requiresTask reports whether a tool of MCP 2025-11-25 can only be called as a task.
func (b *backend) requiresTask(ctx context.Context, name string) bool {
	if !b.supports("tasks") {
		return false
	}

	tools, _ := b.list(ctx, listKinds["tools/list"]) // If the list fails, the call itself reports the server's error.

	return slices.ContainsFunc(tools, func(raw json.RawMessage) bool {
		tool := objectOf(raw)
		return tool.text("name") == name && objectOf(tool["execution"]).text("taskSupport") == "required"
	})
}
