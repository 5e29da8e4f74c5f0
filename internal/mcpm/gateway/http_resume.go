package gateway

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// A hosted gateway ends when it is idle, and moves when its runner fails. Many applications do not recover from the end of their
// session, so its ID carries what they said in initialize: "RANDOM.PARAMS.SIGNATURE".

const (
	maxGreeting = 1500 // maxGreeting limits the bytes of the params in an ID, so that it passes proxies.
	maxDeleted  = 256
)

func (h *Handler) newSessionID(params json.RawMessage) string {
	id := rand.Text()
	if !h.Resumable {
		return id
	}

	said := objectOf(params)
	client := objectOf(said["clientInfo"])
	greeting := jsonrpc.Encode(map[string]any{
		"protocolVersion": said.text("protocolVersion"),
		"capabilities":    objectOf(said["capabilities"]),
		"clientInfo":      map[string]string{"name": client.text("name"), "version": client.text("version")},
	})

	if len(greeting) > maxGreeting {
		return id
	}

	return h.signed(id + "." + base64.RawURLEncoding.EncodeToString(greeting))
}

func (h *Handler) signed(text string) string {
	mac := hmac.New(sha256.New, []byte(h.Token))
	mac.Write([]byte(text))

	return text + "." + base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:16])
}

// resume continues a session that this handler does not have. It returns nil if the ID does not allow that.
func (h *Handler) resume(id string) *httpSession {
	parts := strings.Split(id, ".")
	if len(parts) != 3 || !hmac.Equal([]byte(id), []byte(h.signed(parts[0]+"."+parts[1]))) {
		return nil
	}

	greeting, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil {
		return nil
	}

	h.mu.Lock()
	deleted := slices.Contains(h.deleted, id)
	h.mu.Unlock()

	if deleted {
		return nil
	}

	return h.session(id, greeting)
}

// end closes a session at the request of its client.
func (h *Handler) end(c *httpSession) {
	h.mu.Lock()
	delete(h.sessions, c.id)

	h.deleted = append(h.deleted, c.id)
	if len(h.deleted) > maxDeleted {
		h.deleted = h.deleted[1:]
	}
	h.mu.Unlock()

	c.close()
}

// makeRoom closes the session that has had no request for the longest time, if its client could resume it. The caller holds h.mu.
func (h *Handler) makeRoom() bool {
	if !h.Resumable {
		return false
	}

	var oldest *httpSession

	since := time.Now()

	for _, c := range h.sessions {
		c.mu.Lock()
		if len(c.streams) == 0 && c.used.Before(since) {
			oldest = c
			since = c.used
		}
		c.mu.Unlock()
	}

	if oldest == nil {
		return false
	}

	delete(h.sessions, oldest.id)

	go oldest.close()

	return true
}
