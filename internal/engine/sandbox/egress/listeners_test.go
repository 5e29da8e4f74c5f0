package egress

import (
	"net"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func TestListening(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has the table")
	}

	for host, want := range map[string][]netip.Addr{"127.0.0.1": {Local4}, "127.0.0.2": nil} {
		l, err := net.Listen("tcp4", host+":0")
		if err != nil {
			t.Fatal(err)
		}

		at := netip.MustParseAddrPort(l.Addr().String())
		if got, err := readListeners(at.Port()); err != nil || !slices.Contains(got, at.Addr()) {
			t.Errorf("%s in the table: %v, %v", host, got, err)
		}

		got, err := Listening(at.Port())

		l.Close()

		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: %v, %v", host, got, err)
		}
	}
}

func BenchmarkListeners(b *testing.B) {
	for name, find := range map[string]func(uint16) ([]netip.Addr, error){"sock_diag": queryListeners, "proc": readListeners} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if _, err := find(8080); err != nil {
					b.Skip("this system lacks it: ", err)
				}
			}
		})
	}
}

func FuzzListenersIn(f *testing.F) {
	f.Add("sl local_address rem_address st\n0: 0100007F:1F90 00000000:0000 0A\n")
	f.Add("sl\n0: 00000000000000000000000001000000:1F90 00000000000000000000000000000000:0000 0A\n1: 0:1F90 0 0A\n")
	f.Fuzz(func(t *testing.T, table string) {
		for _, addr := range listenersIn(strings.NewReader(table), 8080) {
			if !addr.IsValid() {
				t.Errorf("an invalid address in %q", table)
			}
		}
	})
}
