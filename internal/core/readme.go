package core

import (
	"strings"
	"unicode/utf8"
)

// MaxReadme says how many bytes of a readme a hub keeps.
const MaxReadme = 256 << 10

const readmeCut = "\n\n**This readme is longer than 256 KiB, so only its first part is shown.**\n"

// ShownReadme returns the readme of a version for readers. One that reached the limit ends after a line, and says so.
func (v *Version) ShownReadme() string {
	if len(v.Readme) <= MaxReadme-utf8.UTFMax {
		return v.Readme
	}

	const fence = "\n```"

	text := strings.ToValidUTF8(v.Readme[:MaxReadme-2*len(readmeCut)], "")
	if end := strings.LastIndexByte(text, '\n'); end > len(text)/2 {
		text = text[:end]
	}

	if strings.Count("\n"+text, fence)%2 == 1 {
		text += fence
	}

	return text + readmeCut
}
