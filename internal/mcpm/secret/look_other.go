//go:build !linux

package secret

import "context"

// look assumes that the user may have to respond: macOS asks for permission in a window, without a way to know this
// before. Using the keychain shows whether it exists.
func look(context.Context, func(string) string) (locked bool, err error) { return mayAsk, nil }
