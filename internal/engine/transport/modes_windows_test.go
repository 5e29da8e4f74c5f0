package transport_test

func systemMode(mode string) bool { return linuxMode(mode) }
