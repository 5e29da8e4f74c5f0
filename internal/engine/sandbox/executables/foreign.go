package executables

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"io"
	"os"
	"runtime"
)

// Foreign returns the system or processor for which a program was built, or "" if it is that of this machine. An
// emulator may start such a program, so it only explains a start that failed.
func Foreign(program string) string {
	f, err := os.Open(program)
	if err != nil {
		return ""
	}
	defer f.Close()

	head := make([]byte, 20)
	if _, err := io.ReadFull(f, head); err != nil {
		return ""
	}

	isELF := bytes.HasPrefix(head, []byte(elf.ELFMAG))
	processor := map[elf.Machine]string{elf.EM_X86_64: "amd64", elf.EM_AARCH64: "arm64"}[elf.Machine(binary.LittleEndian.Uint16(head[18:]))]

	switch {
	case runtime.GOOS == "darwin" && isELF:
		return "Linux"
	case runtime.GOOS != "linux":
		return ""
	case bytes.HasPrefix(head, []byte("\xcf\xfa\xed\xfe")):
		return "macOS"
	case bytes.HasPrefix(head, []byte("MZ")):
		return "Windows"
	case isELF && processor != "" && processor != runtime.GOARCH:
		return "linux/" + processor
	}

	return ""
}
