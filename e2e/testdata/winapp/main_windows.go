// Command winapp is the Windows side of the tests under Wine.
//
//	winapp run HOME PROGRAM ARG...   starts a program as an AI application does: for a user, and with pipes of Windows
//	winapp pipe NAME ADDRESS         passes the connections of a named pipe to a TCP address, until stdin ends
package main

import (
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/Microsoft/go-winio"
)

func main() {
	if os.Args[1] == "pipe" {
		servePipe(os.Args[2], os.Args[3])
		return
	}

	home, path := os.Args[2], os.Getenv("PATH")

	// Wine replaces these variables when it starts a program from Linux. Windows spells the last one like this.
	cmd := exec.Command(os.Args[3], os.Args[4:]...)
	cmd.Env = append(os.Environ(), "USERPROFILE="+home, "APPDATA="+filepath.Join(home, "AppData", "Roaming"),
		"LOCALAPPDATA="+filepath.Join(home, "AppData", "Local"), "Path="+filepath.Join(home, "bin")+";"+path)
	cmd.Stdout, cmd.Stderr = io.MultiWriter(os.Stdout), io.MultiWriter(os.Stderr)

	in, err := cmd.StdinPipe()
	if err != nil {
		log.Fatal(err)
	}

	go copyAndClose(in, os.Stdin)

	if err := cmd.Run(); cmd.ProcessState == nil {
		log.Fatal(err)
	}

	os.Exit(cmd.ProcessState.ExitCode())
}

func servePipe(name, address string) {
	pipe, err := winio.ListenPipe(`\\.\pipe\`+name, &winio.PipeConfig{InputBufferSize: 64 << 10, OutputBufferSize: 64 << 10})
	if err != nil {
		log.Fatal(err)
	}

	fmt.Println("listening")

	go func() {
		for {
			near, err := pipe.Accept()
			if err != nil {
				log.Fatal(err)
			}

			far, err := net.Dial("tcp", address)
			if err != nil {
				log.Fatal(err)
			}

			go copyAndClose(near, far)
			go copyAndClose(far, near)
		}
	}()

	_, _ = io.Copy(io.Discard, os.Stdin)
}

func copyAndClose(to io.WriteCloser, from io.Reader) {
	_, _ = io.Copy(to, from)
	_ = to.Close()
}
