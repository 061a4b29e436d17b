package searchbox

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/query"
)

// cursor is where a page of typed text ended. Each page finds the corrections again, because a cursor that had them
// would reveal words of documents that the filters leave out.
type cursor struct {
	Matched   Matched `json:"m"`
	Query     []byte  `json:"q"` // fingerprint of what was asked
	Corrected bool    `json:"c,omitempty"`
	Inner     string  `json:"i,omitempty"` // of the engine, with All
	Offset    int     `json:"o,omitempty"` // in the list, otherwise
}

func (s *steps) fingerprint() []byte {
	sum := sha256.Sum256(fmt.Append(nil, s.Fingerprint(), s.Share))
	return sum[:12]
}

func (s *steps) encode(c cursor) string {
	c.Query = s.fingerprint()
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
		return c, fmt.Errorf("%w: cursor belongs to another query: repeat text, prefix, meaning, filter, near and sort of the first page; "+
			"if your rights have changed, begin with the first page", query.ErrBadQuery)
	case c.Matched == All && c.Inner != "", c.Matched == Some, c.Matched == Hybrid && s.Share > 0:
		return c, nil
	}
	return c, fmt.Errorf("%w: cursor is not one that was returned here", query.ErrBadQuery)
}

// nextPage continues with the step that has found the first page. It computes a list again.
func (s *steps) nextPage(ctx context.Context) (*Answer, error) {
	from, err := s.decode()
	if err == nil && (from.Corrected || from.Matched == Some) {
		err = s.correct(ctx)
	}
	if err != nil {
		return nil, err
	}
	if from.Matched == All {
		return s.allWords(ctx, from.Inner)
	}
	l, pending, err := s.listOf(ctx, from.Matched)
	if err != nil {
		return nil, err
	}
	answer, err := s.pageOfList(ctx, l, from.Matched, from.Offset)
	if err == nil && from.Matched == Hybrid {
		answer.Pending = &pending
	}
	return answer, err
}
