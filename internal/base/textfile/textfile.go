// Package textfile reads the texts that users write, in the encodings in which editors save them.
package textfile

import (
	"os"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Decode removes a byte-order mark, and converts UTF-16 with a mark to UTF-8. It changes no other text.
func Decode(data []byte) []byte {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), data) // it replaces invalid UTF-16
	return text
}

// Read returns the decoded text of a file.
func Read(name string) ([]byte, error) {
	data, err := os.ReadFile(name)
	return Decode(data), err
}
