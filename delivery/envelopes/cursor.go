package envelopes

import (
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/event"
)

// Cursor is a position from which a reader can continue. It is after an envelope or, with All, after everything that
// the journal has up to an offset. The zero value is before everything.
type Cursor struct {
	Place event.Place
	All   bool
}

// allSuffix ends the text of a cursor that has All.
const allSuffix = "-end"

// Upto returns the cursor after everything until an offset.
func Upto(o event.Offset) Cursor { return Cursor{Place: event.Place{Offset: o}, All: true} }

// ParseCursor reads what String prints, and so the place of any envelope.
func ParseCursor(text string) (Cursor, error) {
	offset, all := strings.CutSuffix(text, allSuffix)
	place, err := event.ParsePlace(offset)
	if err == nil && all && place.Index > 0 {
		err = fmt.Errorf("%q: want an offset such as 53215233%s", text, allSuffix)
	}
	return Cursor{Place: place, All: all}, err
}

// String returns the cursor as consumers hand it back: "53215233" or "53215233-2" after an envelope,
// "53215233-end" after everything.
func (c Cursor) String() string {
	if c.All {
		return c.Place.String() + allSuffix
	}
	return c.Place.String()
}

// after returns the offset after which the journal must be read. The cursor's event itself is read again if it
// may have further envelopes.
func (c Cursor) after() event.Offset {
	o := c.Place.Offset
	// The last index stands for the end of a batch, and is no event.
	if c.All || o == 0 || o.Index() == event.MaxBatchEvents-1 {
		return o
	}
	return o - 1
}
