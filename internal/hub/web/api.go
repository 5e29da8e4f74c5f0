package web

import (
	"net/http"

	"github.com/mcphub/mcphub/internal/hub/web/explorer"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// apiIndex lists the topics of the API, or some of its operations.
func (s *DocsPages) apiIndex(w http.ResponseWriter, r *http.Request) error {
	v, err := s.apiView()
	if v == nil || err != nil {
		return s.missing(w, r, err)
	}

	v.Frame = s.Frame(r, "API explorer", "Every operation of the hub API and the official MCP Registry API.", "/docs/api")
	v.Section = "docs"
	v.Topic = r.URL.Query().Get("topic")
	v.Filter = view.CleanQuery(r.URL.Query().Get("q"))

	return s.Show(w, r, http.StatusOK, explorer.Index(v))
}

// apiOperation shows one operation of the API.
func (s *DocsPages) apiOperation(w http.ResponseWriter, r *http.Request) error {
	v, err := s.apiView()
	if v == nil || err != nil {
		return s.missing(w, r, err)
	}

	v.Operation = v.Document.Operation(r.PathValue("operation"))
	if v.Operation == nil {
		return s.NotFound(w, r)
	}

	v.Frame = s.Frame(r, v.Operation.Summary+" · API", v.Operation.Summary, "/docs/api/"+v.Operation.ID)
	v.Section = "docs"

	return s.Show(w, r, http.StatusOK, explorer.Page(v))
}

// missing answers an error, or that there is no page.
func (s *DocsPages) missing(w http.ResponseWriter, r *http.Request, err error) error {
	if err != nil {
		return err
	}

	return s.NotFound(w, r)
}

// apiView reads the OpenAPI document. It returns nil if this hub has none.
func (s *DocsPages) apiView() (*explorer.View, error) {
	if s.OpenAPI == nil {
		return nil, nil
	}

	b, err := s.OpenAPI()
	if err != nil {
		return nil, err
	}

	d, err := explorer.Parse(b)

	return &explorer.View{Document: d}, err
}
