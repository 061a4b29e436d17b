package contracts

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// maxDepth is how deep JSON of a contract may nest.
const maxDepth = 100

// placed is a JSON value with the lines of its parts.
type placed struct {
	value any
	lines map[string]int // JSON pointer → line; of a member, the line of its name
	twice []string       // pointers of members that an object has more than once
}

// lineError is a mistake in JSON with its line.
type lineError struct {
	line int
	text string
}

func (e *lineError) Error() string { return fmt.Sprintf("line %d: %s", e.line, e.text) }

// readPlaced reads one JSON value, or returns the mistake in it.
func readPlaced(data []byte) (*placed, *lineError) {
	r := &placeReader{data: data, decoder: json.NewDecoder(bytes.NewReader(data)), line: 1, lines: map[string]int{}}
	r.decoder.UseNumber()
	var err error
	if r.value, err = r.read("", 0); err == nil {
		if _, err = r.decoder.Token(); errors.Is(err, io.EOF) {
			return &r.placed, nil
		}
		if err == nil {
			err = errors.New("a second value begins here")
		}
	}
	if own, ok := errors.AsType[*lineError](err); ok {
		return nil, own
	}
	at, text := r.decoder.InputOffset(), err.Error()
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		at = syntax.Offset
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || at >= int64(len(data)) && errors.As(err, new(*json.SyntaxError)) {
		at, text = int64(len(bytes.TrimRight(data, " \t\r\n"))), "the file ends too early"
	}
	return nil, &lineError{1 + bytes.Count(data[:min(at, int64(len(data)))], []byte("\n")), text}
}

type placeReader struct {
	placed
	data    []byte
	decoder *json.Decoder
	at      int64 // up to here lines are counted
	line    int
}

// token reads a token and counts the lines up to its end.
func (r *placeReader) token() (json.Token, error) {
	t, err := r.decoder.Token()
	if err != nil {
		return nil, err
	}
	end := r.decoder.InputOffset()
	r.line += bytes.Count(r.data[r.at:end], []byte("\n"))
	r.at = end
	return t, nil
}

// read reads a value; pointer is its place.
func (r *placeReader) read(pointer string, depth int) (any, error) {
	t, err := r.token()
	if err != nil {
		return nil, err
	}
	if _, known := r.lines[pointer]; !known {
		r.lines[pointer] = r.line
	}
	if depth > maxDepth {
		return nil, &lineError{r.line, fmt.Sprintf("nested more than %d deep", maxDepth)}
	}
	switch t {
	case json.Delim('['):
		list := []any{}
		for r.decoder.More() {
			v, err := r.read(pointer+"/"+strconv.Itoa(len(list)), depth+1)
			if err != nil {
				return nil, err
			}
			list = append(list, v)
		}
		_, err := r.token()
		return list, err
	case json.Delim('{'):
		return r.object(pointer, depth)
	}
	return t, nil
}

// object reads the members of an object.
func (r *placeReader) object(pointer string, depth int) (any, error) {
	object := map[string]any{}
	for r.decoder.More() {
		t, err := r.token()
		if err != nil {
			return nil, err
		}
		name, ok := t.(string)
		if !ok {
			return nil, &lineError{r.line, "a member begins with its name in quotes"}
		}
		at := pointer + "/" + escapePointer(name)
		if _, twice := object[name]; twice {
			r.twice = append(r.twice, at)
		}
		r.lines[at] = r.line
		if object[name], err = r.read(at, depth+1); err != nil {
			return nil, err
		}
	}
	_, err := r.token()
	return object, err
}

// escapePointer returns a name as part of a JSON pointer.
func escapePointer(name string) string {
	return strings.ReplaceAll(strings.ReplaceAll(name, "~", "~0"), "/", "~1")
}

// lineOf returns the line of the value at a JSON pointer, or of the nearest above it.
func lineOf(lines map[string]int, pointer string) int {
	for {
		if line, ok := lines[pointer]; ok || pointer == "" {
			return line
		}
		pointer = pointer[:strings.LastIndexByte(pointer, '/')]
	}
}
