// Package livetest is a client of live queries for tests and benchmarks. It shares no code with the daemon, and it
// checks the protocol.
//
// A [Reader] parses server-sent events. A [Result] applies the events of a query. A [Client] keeps a Result current
// over any number of connections, and [Follow] runs one until a test ends.
package livetest

import (
	"bufio"
	"bytes"
	"errors"
	"io"
)

// Event is a server-sent event. Its fields are valid until the next call of Reader.Next.
type Event struct {
	Name, ID, Data, Retry []byte
}

// Reader parses server-sent events. It reuses its buffers, so that a benchmark can have thousands.
type Reader struct {
	lines *bufio.Reader
	long  []byte // a line that exceeds the buffer
	event Event
}

// NewReader returns a reader of a stream.
func NewReader(stream io.Reader) *Reader { return &Reader{lines: bufio.NewReader(stream)} }

// Next returns the next block that has a field. It skips comments. If the stream ends within a block, the block is
// dropped.
func (r *Reader) Next() (*Event, error) {
	e := &r.event
	e.Name, e.ID, e.Data, e.Retry = e.Name[:0], e.ID[:0], e.Data[:0], e.Retry[:0]
	for {
		line, err := r.line()
		if err != nil {
			return nil, err
		}
		if len(line) == 0 && len(e.Name)+len(e.ID)+len(e.Data)+len(e.Retry) > 0 {
			e.Data = bytes.TrimSuffix(e.Data, []byte("\n"))
			return e, nil
		}
		name, value, _ := bytes.Cut(line, []byte(":"))
		value = bytes.TrimPrefix(value, []byte(" "))
		switch string(name) {
		case "event":
			e.Name = append(e.Name[:0], value...)
		case "id":
			e.ID = append(e.ID[:0], value...)
		case "retry":
			e.Retry = append(e.Retry[:0], value...)
		case "data":
			e.Data = append(append(e.Data, value...), '\n')
		}
	}
}

func (r *Reader) line() ([]byte, error) {
	line, err := r.lines.ReadSlice('\n')
	for r.long = r.long[:0]; errors.Is(err, bufio.ErrBufferFull); {
		r.long = append(r.long, line...)
		line, err = r.lines.ReadSlice('\n')
	}
	if len(r.long) > 0 {
		r.long = append(r.long, line...)
		line = r.long
	}
	return bytes.TrimRight(line, "\r\n"), err
}
