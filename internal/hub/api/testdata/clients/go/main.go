// Publishes, reads, and searches with the client that oapi-codegen generated.
package main

import (
	"bytes"
	"context"
	"fmt"
	"mime/multipart"
	"net/http"
	"os"
	"time"

	_ "github.com/oapi-codegen/runtime" // the generated code needs it, so go mod tidy must keep it
)

const name, version = "@acme/weather", "1.0.0"

var ctx = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}

	return value
}

func main() {
	hub := must(NewClientWithResponses(os.Getenv("HUB"), WithRequestEditorFn(func(_ context.Context, r *http.Request) error {
		r.Header.Set("Authorization", "Bearer "+os.Getenv("KEY"))
		return nil
	})))

	first := publish(hub)
	fmt.Println("publish:", first.StatusCode(), first.JSON202.Name, first.JSON202.Version)

	state := first.JSON202.State
	for state != VersionStatePublished && state != VersionStateRejected {
		time.Sleep(50 * time.Millisecond)

		state = must(hub.GetPublicationWithResponse(ctx, name, version, nil)).JSON200.State
	}

	fmt.Println("publication:", state)

	again := publish(hub).ApplicationproblemJSON409
	fmt.Println("publish again:", again.Status, again.Kind)

	read(hub)
	useRegistry(hub)
}

func publish(hub *ClientWithResponses) *PublishVersionResponse {
	var body bytes.Buffer

	form := multipart.NewWriter(&body)
	must(must(form.CreateFormFile("manifest", "mcp.json")).Write(must(os.ReadFile("mcp.json"))))
	must(must(form.CreateFormFile("bundle", "bundle.tgz")).Write(must(os.ReadFile("bundle.tgz"))))
	must(0, form.Close())

	return must(hub.PublishVersionWithBodyWithResponse(ctx, name, nil, form.FormDataContentType(), &body))
}

func read(hub *ClientWithResponses) {
	server := must(hub.GetServerWithResponse(ctx, name, nil)).JSON200
	fmt.Println("server:", server.Name, server.LatestVersion.Server.Version, "with", server.Tools, "tools")

	for _, s := range must(hub.ListServersWithResponse(ctx, &ListServersParams{Sort: new(ListServersParamsSortUpdated)})).JSON200.Servers {
		fmt.Println("list:", s.Name)
	}

	var found []SearchHit
	for len(found) == 0 { // indexing runs in the background
		time.Sleep(50 * time.Millisecond)

		found = must(hub.SearchWithResponse(ctx, &SearchParams{Q: new("forecast"), Transport: &[]string{"stdio", "sse"}})).JSON200.Servers
	}

	for _, s := range found {
		fmt.Println("search:", s.Name)
	}

	if bytes.Equal(must(hub.DownloadBundleWithResponse(ctx, name, version, nil)).Body, must(os.ReadFile("bundle.tgz"))) {
		fmt.Println("bundle: the same bytes")
	}

	unknown := must(hub.GetServerWithResponse(ctx, "@acme/unknown", nil)).ApplicationproblemJSON404
	fmt.Println("unknown server:", unknown.Status, unknown.Kind)
}

func useRegistry(hub *ClientWithResponses) {
	notes := must(hub.RegistryPublishWithResponse(ctx, nil, ServerJSON{
		Schema: "https://static.modelcontextprotocol.io/schemas/2025-12-11/server.schema.json",
		Name:   "acme/notes", Version: version, Description: "Keeps notes.",
		Packages: &[]Package{{RegistryType: "npm", Identifier: "@acme/notes", Version: new(version), Transport: Transport{Type: "stdio"}}},
	})).JSON200
	fmt.Println("registry publish:", notes.Server.Name, notes.UnderscoreMeta.IoModelcontextprotocolRegistryofficial.Status)

	changed := must(hub.RegistrySetVersionStatusWithResponse(ctx, "acme/notes", version, StatusChange{Status: StatusChangeStatusDeprecated})).JSON200
	fmt.Println("registry status:", changed.UnderscoreMeta.IoModelcontextprotocolRegistryofficial.Status)
	fmt.Println("registry list:", len(must(hub.RegistryListServersWithResponse(ctx, nil)).JSON200.Servers))
}
