package yamlfile

import (
	"os"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// DecodeText removes a byte-order mark, and converts UTF-16 with a mark to UTF-8. It changes no other text.
func DecodeText(data []byte) []byte {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), data) // it replaces invalid UTF-16
	return text
}

// ReadText returns the decoded text of a file.
func ReadText(name string) ([]byte, error) {
	data, err := os.ReadFile(name)
	return DecodeText(data), err
}
