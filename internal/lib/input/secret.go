package input

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Secret reads a password, key or other secret from r. It removes one trailing line ending, which editors and echo add,
// and preserves all other characters. Errors have the form of those of Text.
func Secret(r io.Reader, limit int) (string, error) {
	data, err := io.ReadAll(io.LimitReader(r, most(limit)+1))
	if err != nil {
		return "", fmt.Errorf("cannot be read: %w", err)
	}

	return secret(data, limit)
}

// Line is like Secret for the first line of r. It does not read more, so that r can stay open.
func Line(r io.Reader, limit int) (string, error) {
	var data []byte
	for one := make([]byte, 1); int64(len(data)) <= most(limit) && !endsLine(data); {
		n, err := r.Read(one)
		data = append(data, one[:n]...)

		if errors.Is(err, io.EOF) {
			break
		}

		if err != nil {
			return "", fmt.Errorf("cannot be read: %w", err)
		}
	}

	return secret(data, limit)
}

// most returns the maximum size of a text of limit bytes in another encoding, with its byte order mark and line ending.
func most(limit int) int64 { return 4 * (int64(limit) + 3) }

func secret(data []byte, limit int) (string, error) {
	if int64(len(data)) > most(limit) {
		return "", tooLong(limit)
	}

	text, err := Text(data)
	if err != nil {
		return "", err
	}

	s := string(text)
	if cut, found := strings.CutSuffix(s, "\n"); found {
		s = strings.TrimSuffix(cut, "\r")
	} else {
		s = strings.TrimSuffix(s, "\r")
	}

	if len(s) > limit {
		return "", tooLong(limit)
	}

	return s, nil
}

func tooLong(limit int) error { return fmt.Errorf("has more than %d bytes", limit) }

// endsLine reports whether a text ends with a line feed in the encoding of its byte order mark.
func endsLine(data []byte) bool {
	for _, e := range encodings {
		if !bytes.HasPrefix(data, []byte(e.mark)) || e.width == 1 {
			continue
		}

		feed := make([]byte, e.width)
		if e.width == 2 {
			e.order.PutUint16(feed, '\n')
		} else {
			e.order.PutUint32(feed, '\n')
		}

		return len(data)%e.width == 0 && bytes.HasSuffix(data, feed)
	}

	return bytes.HasSuffix(data, []byte("\n"))
}
