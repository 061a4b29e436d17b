package kafka

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lanternist/lanternist/delivery/relay"
)

// contentType is the header by which consumers recognize a structured CloudEvent.
const contentType = "content-type"

// recordBuffer is the memory of the records of one request.
type recordBuffer struct {
	records []kgo.Record
	headers []kgo.RecordHeader
	texts   []byte
}

var recordBuffers = sync.Pool{New: func() any { return &recordBuffer{} }}

// records returns the records of the messages with the given indexes, in the memory of b. Only the value of a tombstone
// is null, which deletes the key from a compacted topic.
func (t *Target) records(b *recordBuffer, messages []relay.Message, indexes []int) []*kgo.Record {
	count, size := 0, 0
	for _, i := range indexes {
		m := &messages[i]
		count, size = count+len(m.Headers)+1, size+len(m.Key)+len(m.ContentType)
		for _, h := range m.Headers {
			size += len(h.Value)
		}
	}
	b.records, b.headers, b.texts = slices.Grow(b.records, len(indexes)), slices.Grow(b.headers, count), slices.Grow(b.texts, size)
	records, headers, texts := b.records[:len(indexes)], b.headers, b.texts
	clear(records)
	bytesOf := func(text string) []byte {
		texts = append(texts, text...)
		return texts[len(texts)-len(text):]
	}
	pointers := make([]*kgo.Record, len(indexes))
	for n, i := range indexes {
		m, r, first, hasType := &messages[i], &records[n], len(headers), false
		for _, h := range m.Headers {
			headers = append(headers, kgo.RecordHeader{Key: h.Name, Value: bytesOf(h.Value)})
			hasType = hasType || len(h.Name) == len(contentType) && strings.EqualFold(h.Name, contentType)
		}
		if !hasType && m.ContentType != "" {
			headers = append(headers, kgo.RecordHeader{Key: contentType, Value: bytesOf(m.ContentType)})
		}
		r.Topic, r.Key, r.Value, r.Headers = cmp.Or(m.Topic, t.address.topic), bytesOf(m.Key), m.Body, headers[first:]
		if r.Value == nil && m.ContentType != "" {
			r.Value = []byte{}
		}
		pointers[n] = r
	}
	return pointers
}
