package core

import "github.com/google/uuid"

// NewID returns a new unique ID (UUIDv7). IDs sort by creation time.
func NewID() string { return uuid.Must(uuid.NewV7()).String() }
