package searchbox

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/typed"
)

// cursor is where a page of typed text ended. It has the reading of the first page, except for the corrections.
type cursor struct {
	Matched  Matched       `json:"m"`
	Query    []byte        `json:"q"` // fingerprint of what was asked
	Reading  typed.Reading `json:"r"`
	Checksum uint8         `json:"s,omitempty"` // of Reading
	Inner    string        `json:"i,omitempty"` // of the engine
	Offset   int           `json:"o,omitempty"` // in the list of Hybrid
}

var errOtherReading = fmt.Errorf("%w: the text is corrected in another way now", query.ErrCursorExpired)

func (s *steps) fingerprint() []byte {
	sum := sha256.Sum256(fmt.Append(nil, s.Fingerprint(), s.Share))
	return sum[:12]
}

func (s *steps) encode(c cursor) string {
	c.Query, c.Reading, c.Checksum = s.fingerprint(), s.reading, s.reading.Checksum()
	text, _ := json.Marshal(c) // texts and numbers
	return base64.RawURLEncoding.EncodeToString(text)
}

func (s *steps) decode() (c cursor, err error) {
	raw, err := base64.RawURLEncoding.DecodeString(s.Cursor)
	switch {
	case s.Numbered:
		return c, fmt.Errorf("%w: page and cursor exclude each other: leave out one of them", query.ErrBadQuery)
	case s.NoHits:
		return c, fmt.Errorf("%w: a page after the first has documents: leave out size=0 or the cursor", query.ErrBadQuery)
	case err != nil || json.Unmarshal(raw, &c) != nil || !slices.Equal(c.Query, s.fingerprint()):
		return c, fmt.Errorf("%w: cursor belongs to another query: repeat text, prefix, meaning, filter, zone, near and sort of the first page; "+
			"if your rights have changed, begin with the first page", query.ErrBadQuery)
	case c.Matched == Some && !c.Reading.IsPartial():
		return c, errOtherReading
	case (c.Matched == All || c.Matched == Some) && c.Inner != "", c.Matched == Hybrid && s.Share > 0:
		return c, nil
	}
	return c, fmt.Errorf("%w: cursor is not one that was returned here", query.ErrBadQuery)
}

// restore sets the reading of a cursor, and finds its corrections again.
func (s *steps) restore(ctx context.Context, from cursor) error {
	s.reading, s.corrected = from.Reading, len(from.Reading.Doubts) == 0
	if err := s.correct(ctx); err != nil {
		return err
	}
	if len(s.reading.Doubts) != len(from.Reading.Doubts) || s.reading.Checksum() != from.Checksum {
		return errOtherReading
	}
	return nil
}

// nextPage continues with the step that has found the first page. It computes a list again.
func (s *steps) nextPage(ctx context.Context) (*Answer, error) {
	from, err := s.decode()
	if err == nil {
		err = s.restore(ctx, from)
	}
	if err != nil {
		return nil, err
	}
	if from.Matched != Hybrid {
		return s.allWords(ctx, from.Inner)
	}
	l, pending, err := s.mixedList(ctx)
	if err != nil {
		return nil, err
	}
	answer, err := s.hybridPage(ctx, l, from)
	if err == nil {
		answer.Pending = &pending
	}
	return answer, err
}
