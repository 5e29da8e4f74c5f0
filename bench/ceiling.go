package main

import (
	"encoding/json"
	"maps"
	"net/http"
	"os"
	"strconv"
)

// fixedResponse is an answer of the hub, with its headers, which cost as much to send as a small body.
type fixedResponse struct {
	Header http.Header
	Body   []byte
}

// ceiling serves fixed responses from a bare net/http handler, which is as fast as the machine and the library allow.
// args are the address and a JSON file that maps paths to responses.
func ceiling(args []string) error {
	data, err := os.ReadFile(args[1])
	if err != nil {
		return err
	}

	var answers map[string]fixedResponse
	if err := json.Unmarshal(data, &answers); err != nil {
		return err
	}

	return http.ListenAndServe(args[0], http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer, ok := answers[r.URL.RequestURI()]
		if !ok {
			http.NotFound(w, r)
			return
		}

		maps.Copy(w.Header(), answer.Header)
		w.Header().Set("Content-Length", strconv.Itoa(len(answer.Body)))
		_, _ = w.Write(answer.Body)
	}))
}
