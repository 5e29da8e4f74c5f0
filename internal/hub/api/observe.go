package api

import (
	"net/http"
	"time"
)

// observe records a finished request in the metrics, and in its trace.
func (s *server) observe(route string, r *http.Request, status int, took time.Duration) {
	if s.NoteRoute != nil {
		s.NoteRoute(r.Context(), route)
	}

	s.metrics.observe(route, r.Method, status, took)
}
