package core

import "context"

// Notice is a message to a person.
type Notice struct {
	Subject string
	Text    string // Text is plain text.

	ID          string `json:"noticeId,omitempty"`    // ID is the same if the notice is sent again. It may be empty.
	Unsubscribe string `json:"unsubscribe,omitempty"` // Unsubscribe is an address to which a POST ends such notices, or "".
}

// Notifier sends email. It does not fail a change that has been made: messages that cannot be sent are logged.
type Notifier interface {
	// Notify sends a notice to the owner of an account.
	Notify(ctx context.Context, accountID string, n Notice)

	// Mail sends a notice to an address, which need not belong to an account.
	Mail(ctx context.Context, address string, n Notice)
}
