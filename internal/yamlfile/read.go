// Package yamlfile reads the YAML files and other texts that users write. It accepts the encodings in which editors
// save them, and names the cause of mistakes that are hard to see. A Walker helps the callers to interpret the
// contents.
package yamlfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"

	"go.yaml.in/yaml/v3"
)

// Error is a mistake in the text of a file.
type Error struct {
	Line int // 0: unknown
	Text string
}

// Read returns the root of each YAML document of a file, and all mistakes that it found. Documents after a syntax error
// are missing.
func Read(data []byte) (roots []*yaml.Node, mistakes []Error) {
	text, err := toUTF8(data)
	if err != nil {
		return nil, []Error{*err}
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	for {
		var document yaml.Node
		err := decoder.Decode(&document)
		if errors.Is(err, io.EOF) {
			return roots, append(mistakes, lostNegations(text, roots)...)
		}
		if err != nil {
			return roots, append(append(mistakes, lostNegations(text, roots)...), explain(text, err))
		}
		for _, root := range document.Content {
			roots = append(roots, root)
			mistakes = append(mistakes, typography(root)...)
		}
	}
}

var lineOf = regexp.MustCompile(`^(?:yaml: )?(?:line (\d+): )?`)

// Split separates the line number from a message of the YAML package. It is 0 if the message has none.
func Split(message string) Error {
	m := lineOf.FindStringSubmatch(message)
	line, _ := strconv.Atoi(m[1]) // digits, or empty
	return Error{Line: line, Text: message[len(m[0]):]}
}

func mistake(line int, format string, args ...any) Error {
	return Error{Line: line, Text: fmt.Sprintf(format, args...)}
}
