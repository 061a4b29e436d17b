package audit

import (
	"encoding/json"
	"strconv"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// A document is an envelope, with the fields by which it is found:
//
//	event      the envelope in its native form
//	time, offset, index, id, type, table, subject, key, correlation_id, causation_id
//	persons    the subjects whose personal data it has, by privacy.Subject.Name
//	erased     the document without personal data; null if there is no such event without it
//
// The last two are only there if the event has personal data.
type document struct { // the members that are read
	Event   json.RawMessage `json:"event"`
	Table   string          `json:"table"`
	Persons []string        `json:"persons"`
	Erased  json.RawMessage `json:"erased"`
}

// appendDocument appends an envelope's document without persons and erased, and without the brace at its end.
func appendDocument(dst []byte, e *event.Envelope, table string) []byte {
	dst = append(dst, `{"event":`...)
	dst = e.AppendJSON(dst)
	dst = append(dst, `,"time":"`...)
	dst = e.Time.UTC().AppendFormat(dst, time.RFC3339Nano)
	dst = append(dst, `","offset":`...)
	dst = strconv.AppendUint(dst, uint64(e.Place.Offset), 10)
	dst = append(dst, `,"index":`...)
	dst = strconv.AppendInt(dst, int64(e.Place.Index), 10)
	for _, field := range []struct{ name, value string }{
		{"id", e.ID}, {"type", e.Type}, {"table", table}, {"subject", e.Subject}, {"key", e.KeyText()},
		{"correlation_id", e.CorrelationID}, {"causation_id", e.CausationID},
	} {
		if field.value != "" {
			dst = append(append(append(dst, `,"`...), field.name...), `":`...)
			dst = row.AppendJSONString(dst, []byte(field.value))
		}
	}
	return dst
}

// appendPersons appends the members persons and erased. The latter is made of an envelope without personal data, or
// nil.
func appendPersons(dst []byte, persons []string, erased *event.Envelope, table string) []byte {
	dst = append(dst, `,"persons":[`...)
	for i, name := range persons {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = row.AppendJSONString(dst, []byte(name))
	}
	dst = append(dst, `],"erased":`...)
	if erased == nil {
		return append(dst, "null"...)
	}
	return append(appendDocument(dst, erased, table), '}')
}
