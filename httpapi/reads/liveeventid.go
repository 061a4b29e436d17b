package reads

import (
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/live"
)

// liveEventID is the id of the event current. Its text is "offset.hash", and a window with documents adds ".edge".
type liveEventID struct {
	offset event.Offset
	hash   string // identifies the query, the grant and the generation
	edge   uint64 // see live.Batch.Edge
}

func appendEventID(buf []byte, batch *live.Batch, hash string) []byte {
	buf = append(append(strconv.AppendUint(buf, uint64(batch.Position.Offset), 10), '.'), hash...)
	if batch.Edge != 0 {
		buf = strconv.AppendUint(append(buf, '.'), batch.Edge, 16)
	}
	return buf
}

// parseEventID returns the zero value for a text that is no id. The client then gets all documents.
func parseEventID(text string) liveEventID {
	offsetText, rest, _ := strings.Cut(text, ".")
	hash, edgeText, hasEdge := strings.Cut(rest, ".")
	offset, err := strconv.ParseUint(offsetText, 10, 64)
	id := liveEventID{offset: event.Offset(offset), hash: hash}
	if err == nil && hasEdge {
		id.edge, err = strconv.ParseUint(edgeText, 16, 64)
	}
	if err != nil {
		return liveEventID{}
	}
	return id
}

// offsetFor returns the offset, or 0 unless the id has this hash.
func (id liveEventID) offsetFor(hash string) event.Offset {
	if id.hash != hash {
		return 0
	}
	return id.offset
}
