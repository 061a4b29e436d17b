package yamlfile

import (
	"bytes"
	"unicode/utf8"
)

// toUTF8 returns a text in UTF-8 without a byte-order mark. UTF-16 is recognized by its mark.
func toUTF8(data []byte) ([]byte, *Error) {
	if len(data)%2 != 0 && (bytes.HasPrefix(data, []byte("\xff\xfe")) || bytes.HasPrefix(data, []byte("\xfe\xff"))) {
		return nil, new(mistake(0, "the file is UTF-16 and ends within a character; save it as UTF-8"))
	}
	data = DecodeText(data)
	for at, line := 0, 1; at < len(data); {
		r, size := utf8.DecodeRune(data[at:])
		switch {
		case r == utf8.RuneError && size == 1:
			return nil, new(mistake(line, "the file is not UTF-8: byte %d is %#02x; save it as UTF-8", at, data[at]))
		case r == 0:
			return nil, new(mistake(line, "the file is not UTF-8: byte %d is 0, as in UTF-16; save it as UTF-8", at))
		case r == '\n':
			line++
		}
		at += size
	}
	return data, nil
}
