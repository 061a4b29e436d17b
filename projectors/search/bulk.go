package search

import (
	"bytes"
	"slices"
	"strconv"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// chunk is one bulk request: the documents it is about and its body. Its memory is used again.
type chunk struct {
	index []int  // into the documents of the Write
	body  []byte // NDJSON
	reply bytes.Buffer
}

func (c *chunk) reset() {
	c.index = c.index[:0]
	c.body = c.body[:0]
	c.reply.Reset()
}

// actionBytes is the approximate size of the action line that is added to a document.
const actionBytes = 80

func sizeOf(d *views.Document) int { return len(d.Body) + len(d.ID) + actionBytes }

// appendTail appends the end of an action line: the version, and the rule that an equal version is accepted, so that a
// repeated write succeeds.
func appendTail(dst []byte, version event.Offset) []byte {
	dst = append(dst, `,"version":`...)
	dst = strconv.AppendUint(dst, uint64(version), 10)
	return append(dst, `,"version_type":"external_gte"}}`+"\n"...)
}

// appendDocument appends the line or lines of one document.
func appendDocument(dst []byte, d *views.Document, tail []byte, companions *companionWriter) []byte {
	if d.Body == nil {
		dst = append(dst, `{"delete":{"_id":`...)
		dst = appendID(dst, d.ID)
		return append(dst, tail...)
	}
	dst = append(dst, `{"index":{"_id":`...)
	dst = appendID(dst, d.ID)
	dst = append(dst, tail...)
	return append(companions.appendBody(dst, d.Body), '\n')
}

// appendID appends an id as a JSON string.
func appendID(dst []byte, id string) []byte {
	for i := range len(id) {
		if c := id[i]; c < 0x20 || c > 0x7e || c == '"' || c == '\\' {
			return row.AppendJSONString(dst, []byte(id))
		}
	}
	return append(append(append(dst, '"'), id...), '"')
}

// guardAction ends a request that has only deletions. require_alias does not apply to a deletion, and one with a version
// creates a missing index. So after a fence, or the loss of the index, the request would succeed in a new index with the
// name of its alias. This action requires the alias, and always has a conflict, because no document has its id.
const guardAction = `{"index":{"_id":"\u0000guard","if_seq_no":0,"if_primary_term":1}}` + "\n{}\n"

// needsGuard reports whether the request of a chunk must end with guardAction.
func (w *write) needsGuard(c *chunk) bool {
	return !w.creates && !slices.ContainsFunc(c.index, func(i int) bool { return w.docs[i].Body != nil })
}
