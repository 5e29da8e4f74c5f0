package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humagin"
	"github.com/gin-gonic/gin"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// mcpmRoutes are about the mcpm program.
func (s *server) mcpmRoutes(api huma.API) {
	register(s, api, operation("config", "getMcpmRelease", "GET /api/v1/mcpm", "Get the latest mcpm version",
		"mcpm uses this for its update notice, at most once a day. Returns 404 if the operator turned it off or this hub is a development build.",
		http.StatusNotFound), s.mcpm)

	if s.Downloads == nil {
		return
	}

	file := operation("config", "downloadMcpm", "GET /api/v1/mcpm/{file}", "Download a file of the mcpm release",
		"Returns an archive or a package of mcpm. `SHA256SUMS` lists all files with their digests.")
	file.Responses["200"] = fileResponse("The file.", "application/octet-stream", "text/plain")
	register(s, api, file, s.mcpmFile)
}

type mcpmFileIn struct {
	File string `path:"file" doc:"Name of the file." example:"SHA256SUMS"`
}

func (s *server) mcpmFile(_ context.Context, in *mcpmFileIn) (*huma.StreamResponse, error) {
	return &huma.StreamResponse{Body: func(ctx huma.Context) {
		c := humagin.Unwrap(ctx)
		if err := s.Downloads.Serve(c.Writer, c.Request, in.File); err != nil && !c.Writer.Written() {
			s.problem(c, err)
		}
	}}, nil
}

// downloadRoutes send the installers of mcpm, if the hub has a release.
func (s *server) downloadRoutes(root gin.IRouter) {
	if s.Downloads == nil {
		return
	}

	for _, name := range []string{"install.sh", "install.ps1"} {
		root.GET("/"+name, func(c *gin.Context) {
			text, err := s.Downloads.Installer(c.Request.Context(), name)
			if err != nil {
				s.problem(c, err)
				return
			}

			c.Header("Cache-Control", "no-cache")
			c.Data(http.StatusOK, "text/plain; charset=utf-8", []byte(text))
		})
	}
}

type mcpmOut struct {
	CacheControl string `header:"Cache-Control" hidden:"true"`
	Body         wire.Mcpm
}

func (s *server) mcpm(ctx context.Context, _ *struct{}) (*mcpmOut, error) {
	version := s.Mcpm

	if s.Downloads != nil && version != "" {
		switch release, err := s.Downloads.Release(ctx); {
		case err == nil:
			version = release.Version // Users can download this version from the hub.
		case core.KindOf(err) != core.NotFound:
			return nil, err
		}
	}

	if version == "" {
		return nil, core.Errorf(core.NotFound, "this hub has no mcpm version information")
	}

	return &mcpmOut{CacheControl: "public, max-age=3600", Body: wire.Mcpm{Version: version, Page: s.BaseURL + "/start"}}, nil
}
