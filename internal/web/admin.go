package web

// Setting is a setting of the hub, with secrets masked.
type Setting struct{ Name, Value, From string }
