package programs

import "testing"

func TestName(t *testing.T) {
	for command, want := range map[string]string{
		"npx": "npx", "/usr/bin/python3.12": "python3.12", `C:\Program Files\nodejs\NPX.CMD`: "npx", "C:/bin/Docker.exe": "docker", "": "",
	} {
		if got := Name(command); got != want {
			t.Errorf("Name(%q) = %q, want %q", command, got, want)
		}
	}
}
