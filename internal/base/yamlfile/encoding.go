package yamlfile

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"
	"unicode/utf8"
)

// toUTF8 returns a text in UTF-8 without a byte-order mark. UTF-16 is recognized by its mark.
func toUTF8(data []byte) ([]byte, *Error) {
	for mark, order := range map[string]binary.ByteOrder{"\xff\xfe": binary.LittleEndian, "\xfe\xff": binary.BigEndian} {
		if rest, ok := bytes.CutPrefix(data, []byte(mark)); ok {
			return fromUTF16(rest, order)
		}
	}
	data = bytes.TrimPrefix(data, []byte("\xef\xbb\xbf"))
	for at, line := 0, 1; at < len(data); {
		r, size := utf8.DecodeRune(data[at:])
		switch {
		case r == utf8.RuneError && size == 1:
			e := mistake(line, "the file is not UTF-8: byte %d is %#02x; save it as UTF-8", at, data[at])
			return nil, &e
		case r == 0:
			e := mistake(line, "the file is not UTF-8: byte %d is 0, as in UTF-16; save it as UTF-8", at)
			return nil, &e
		case r == '\n':
			line++
		}
		at += size
	}
	return data, nil
}

func fromUTF16(data []byte, order binary.ByteOrder) ([]byte, *Error) {
	if len(data)%2 != 0 {
		e := mistake(0, "the file is UTF-16 and ends within a character; save it as UTF-8")
		return nil, &e
	}
	units := make([]uint16, len(data)/2)
	for i := range units {
		units[i] = order.Uint16(data[2*i:])
	}
	return []byte(string(utf16.Decode(units))), nil
}
