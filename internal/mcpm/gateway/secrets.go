package gateway

import (
	"context"
	"time"
)

// awaitSecrets waits until the secrets of all servers are known, also of those that do not run. The guard keeps them out of the
// calls and the answers of the other servers.
func (s *session) awaitSecrets(ctx context.Context) {
	var loading []<-chan struct{}

	for _, b := range s.allBackends() {
		loaded := b.loadSecrets()

		select {
		case <-loaded.Done():
		default:
			loading = append(loading, loaded.Done())
		}
	}

	for _, done := range loading {
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
}

// startLoadingSecrets returns a context that ends when the secrets are known. A locked keychain can keep them back for any time,
// so it also ends with the gateway's patience.
func (b *backend) startLoadingSecrets(patience time.Duration) context.Context {
	loading, done := context.WithTimeout(b.sess.ctx, patience)

	go func() {
		defer done()

		if b.member.LoadSecrets != nil {
			b.member.LoadSecrets()
		}
	}()

	return loading
}
