package idle

import (
	"slices"
	"strings"
	"testing"
)

const mappings = `1000-2000 r-xp 00000000 fe:00 7 /bin/mcpm
Anonymous:   0 kB
Swap:        0 kB
2000-3000 r--p 00001000 fe:00 7 /bin/mcpm
Anonymous:   4 kB
Swap:        0 kB
3000-4000 r--p 00002000 fe:00 7 /bin/mcpm
Anonymous:   0 kB
Swap:        4 kB
4000-5000 rw-p 00003000 fe:00 7 /bin/mcpm
Anonymous:   0 kB
Swap:        0 kB
5000-6000 r-xp 00000000 00:00 0 [vdso]
Anonymous:   0 kB
Swap:        0 kB
`

func TestOnlyUnchangedFilesAreReleased(t *testing.T) {
	t.Parallel()

	if got := unchangedFileRanges(strings.NewReader(mappings)); !slices.Equal(got, []addressRange{{0x1000, 0x2000}}) {
		t.Errorf("the ranges are %x", got)
	}

	ReleaseCode() // The test goes on with its own code.
}

func FuzzUnchangedFileRanges(f *testing.F) {
	f.Add(mappings)
	f.Fuzz(func(t *testing.T, smaps string) {
		for _, r := range unchangedFileRanges(strings.NewReader(smaps)) {
			if r.start >= r.end {
				t.Errorf("the range is %x", r)
			}
		}
	})
}
