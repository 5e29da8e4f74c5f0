package egress

import (
	"io"
	"net/http"
)

// PagesHost is the name at which a process asks the proxy to show a page in the user's browser. It posts the page's address.
const PagesHost = "browser.mcpm.invalid"

// maxPageAddress is in bytes. Linux passes no longer argument to a program.
const maxPageAddress = 128<<10 - 1

// openPage passes the address of a page to the observer, which decides whether it is opened.
func (p *Proxy) openPage(w http.ResponseWriter, r *http.Request) {
	if p.observer.Opens == nil || r.Method != http.MethodPost {
		http.Error(w, "this sandbox opens no pages", http.StatusForbidden)
		return
	}

	address, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxPageAddress))
	if err != nil {
		http.Error(w, "the address is too long", http.StatusRequestEntityTooLarge)
		return
	}

	p.observer.Opens(string(address))
	w.WriteHeader(http.StatusAccepted)
}
