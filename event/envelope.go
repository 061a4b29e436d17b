package event

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"strconv"
	"unicode/utf8"

	"github.com/lanternist/lanternist/internal/row"
)

// AppendID appends the event's id: the source's system identifier, the LSN of the transaction's commit record
// and the ordinal in it, "66053d1c2b7a0001-0000000016b37480-0". It is the same on every re-delivery, in every
// journal, and names the event for ever. An existing row has a digest in place of the ordinal.
func (e *Event) AppendID(dst []byte, source Source) []byte {
	dst = source.appendSystem(dst)
	dst = append(dst, '-')
	dst = appendHex(dst, uint64(e.Transaction.CommitLSN), 16)
	dst = append(dst, '-')
	if e.Op == Existing {
		return e.appendRowDigest(dst)
	}
	return strconv.AppendUint(dst, uint64(e.Ordinal), 10)
}

// AppendSubject appends what the event is about: "public.orders/42", with the parts of a composite key joined
// by commas and percent-escaped; "public.orders" when it is about the whole table or the row's key is not
// known; the prefix of a message; "lanternist.gap" of a gap.
func (e *Event) AppendSubject(dst []byte) []byte {
	if e.Schema == nil {
		return append(dst, e.Prefix...)
	}
	dst = append(dst, e.Schema.Namespace...)
	dst = append(dst, '.')
	dst = append(dst, e.Schema.Name...)
	r, ok := e.keyed()
	if !ok {
		return dst
	}
	for i, column := range e.Schema.Key {
		dst = append(dst, "/,"[min(i, 1)])
		dst = appendEscaped(dst, r.Column(column).Text)
	}
	return dst
}

// appendEscaped appends part of a key with its bytes percent-escaped but for letters, digits, and "-._~:@".
func appendEscaped(dst, text []byte) []byte {
	for _, c := range text {
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9',
			c == '-', c == '.', c == '_', c == '~', c == ':', c == '@':
			dst = append(dst, c)
		default:
			dst = append(dst, '%', "0123456789ABCDEF"[c>>4], "0123456789ABCDEF"[c&0xf])
		}
	}
	return dst
}

// keyed returns the row that has the event's key: After, or Before for a delete. It reports false if the key is not
// known.
func (e *Event) keyed() (row.Row, bool) {
	r := e.After
	if r == nil {
		r = e.Before
	}
	if r == nil || e.Schema == nil || len(e.Schema.Key) == 0 {
		return nil, false
	}
	for _, column := range e.Schema.Key {
		if !r.Column(column).IsText() {
			return nil, false
		}
	}
	return r, true
}

// AppendEnvelope appends the event as consumers see it, in the native form of Envelope.AppendJSON. It applies no
// declared rule.
func AppendEnvelope(dst []byte, e *Event, source Source) []byte {
	envelope := e.Envelope(source)
	return envelope.AppendJSON(dst)
}

// Envelope returns the event as consumers see it. Its type is that of the change, "orders.updated". Its version is that
// of the table's definition, or 1 for a message. Its subject is that of AppendSubject.
//
// Data of a row's event has the members "before", "after", "before_complete" and "changed". A row's columns are members
// by name. A column that was not sent, because it is TOASTed, did not change, and its table was not loaded yet, is left
// out: it is not null. If only the replica identity of the row before is known, "before" has those columns only, and
// "before_complete" is false. "changed" lists the columns that an update changed; it is null when that is not known,
// and in all other events. Data of a message is {"prefix", "content"}, or {"prefix", "content_base64"} when the content
// is not UTF-8; of a gap: see GapInfo. "omitted" lists the columns that a row lacks because they are secret, or were unused.
func (e *Event) Envelope(source Source) Envelope {
	envelope := Envelope{
		ID: string(e.AppendID(make([]byte, 0, 64), source)), Type: e.Type(), Version: e.version(), Subject: string(e.AppendSubject(make([]byte, 0, 64))),
		Data: e.appendData(make([]byte, 0, 128+len(e.Before)+len(e.After)+len(e.Content))),
	}
	envelope.Key = e.Key()
	envelope.Attribute(e, source)
	return envelope
}

// Key returns the primary key's columns and values as an object, or nil if there is none or it is not known.
func (e *Event) Key() json.RawMessage {
	if key := e.appendKey(make([]byte, 0, 48)); !bytes.Equal(key, null) {
		return key
	}
	return nil
}

// version returns the version of the event's type.
func (e *Event) version() int {
	if e.Schema == nil {
		return 1
	}
	return e.Schema.Version
}

// appendKey appends the key's columns as an object.
func (e *Event) appendKey(dst []byte) []byte {
	r, ok := e.keyed()
	if !ok {
		return append(dst, "null"...)
	}
	for i, column := range e.Schema.Key {
		dst = append(dst, "{,"[min(i, 1)])
		dst = appendMember(dst, &e.Schema.Columns[column], r.Column(column))
	}
	return append(dst, '}')
}

// appendData appends the event's data.
func (e *Event) appendData(dst []byte) []byte {
	switch e.Op {
	case Message:
		return e.appendMessage(dst)
	case Gap:
		return append(dst, e.Content...) // JSON of ours; see GapOf
	}
	dst = append(dst, `{"before":`...)
	dst = appendRow(dst, e.Schema, e.Before, e.BeforeComplete)
	dst = append(dst, `,"after":`...)
	dst = appendRow(dst, e.Schema, e.After, true)
	dst = append(dst, `,"before_complete":`...)
	dst = strconv.AppendBool(dst, e.Before != nil && e.BeforeComplete)
	dst = append(dst, `,"changed":`...)
	dst = e.appendChanged(dst)
	if e.Before.HasErased() || e.After.HasErased() { // such values are null
		dst = e.appendNames(dst, `,"erased":[`, func(i int) bool { return e.hasValue(i, row.Erased) })
	}
	dst = e.appendNames(dst, `,"omitted":[`, func(i int) bool {
		c := &e.Schema.Columns[i]
		return c.Omitted() || c.Switches > 0 && e.hasValue(i, row.Unchanged)
	})
	return append(dst, '}')
}

// hasValue reports whether a column has a kind of value before or after the change.
func (e *Event) hasValue(column int, kind row.Kind) bool {
	return e.Before.Column(column).Kind == kind || e.After.Column(column).Kind == kind
}

// appendNames appends the beginning of a member and the names of the selected columns, if there are any.
func (e *Event) appendNames(dst []byte, begin string, selects func(column int) bool) []byte {
	end := ""
	for i := range e.Schema.Columns {
		if selects(i) {
			dst = row.AppendJSONString(append(dst, begin...), []byte(e.Schema.Columns[i].Name))
			begin, end = ",", "]"
		}
	}
	return append(dst, end...)
}

// appendMessage appends the data of a logical message.
func (e *Event) appendMessage(dst []byte) []byte {
	dst = append(dst, `{"prefix":`...)
	dst = row.AppendJSONString(dst, []byte(e.Prefix))
	if utf8.Valid(e.Content) {
		dst = append(dst, `,"content":`...)
		dst = row.AppendJSONString(dst, e.Content)
		return append(dst, '}')
	}
	dst = append(dst, `,"content_base64":"`...)
	dst = base64.StdEncoding.AppendEncode(dst, e.Content)
	return append(dst, `"}`...)
}

// appendRow appends a row as an object. If the row is not complete, its nulls are unknown columns, which are left out.
func appendRow(dst []byte, s *row.Schema, r row.Row, complete bool) []byte {
	if r == nil {
		return append(dst, "null"...)
	}
	var room [64]row.Value
	values := r.Values(room[:0])
	dst = append(dst, '{')
	first := true
	for i := range s.Columns {
		v := row.Value{Kind: row.Null} // a row that is older than the column
		if i < len(values) {
			v = values[i]
		}
		if v.Kind == row.Unchanged || v.Kind == row.Null && !complete || s.Columns[i].Omitted() {
			continue
		}
		if !first {
			dst = append(dst, ',')
		}
		first = false
		dst = appendMember(dst, &s.Columns[i], v)
	}
	return append(dst, '}')
}

// appendMember appends a column's name and value.
func appendMember(dst []byte, c *row.Column, v row.Value) []byte {
	dst = row.AppendJSONString(dst, []byte(c.Name))
	dst = append(dst, ':')
	if !v.IsText() {
		return append(dst, "null"...)
	}
	return AppendValue(dst, &c.Type, v.Text)
}

// AppendValue is like row.AppendJSON, for a value in an event. That may be from before its column got a JSON type, and is
// then a string unless it is valid.
func AppendValue(dst []byte, t *row.Type, text []byte) []byte {
	with := row.AppendJSON(dst, t, text)
	if t.Element().Class == row.JSON && !json.Valid(with[len(dst):]) {
		return row.AppendJSONString(dst, text)
	}
	return with
}

// appendChanged appends the names of the columns that an update changed.
func (e *Event) appendChanged(dst []byte) []byte {
	names, known := e.Changed()
	if !known {
		return append(dst, "null"...)
	}
	dst = append(dst, '[')
	for i, name := range names {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = row.AppendJSONString(dst, []byte(name))
	}
	return append(dst, ']')
}

// Changed returns the names of the columns that an update changed. known is false for other events, and if the row
// before the update is not known.
func (e *Event) Changed() (names []string, known bool) {
	if e.Op != Update || !e.BeforeComplete || e.Before == nil || e.After == nil {
		return nil, false
	}
	var roomBefore, roomAfter [64]row.Value
	before, after := e.Before.Values(roomBefore[:0]), e.After.Values(roomAfter[:0])
	for i := range min(len(before), len(after), len(e.Schema.Columns)) {
		// An unchanged value is the one that is there already, known or not.
		if after[i].Kind == row.Unchanged || before[i].Kind == after[i].Kind && bytes.Equal(before[i].Text, after[i].Text) {
			continue
		}
		if before[i].Kind == row.Unchanged && e.Schema.Columns[i].Switches > 0 {
			return nil, false
		}
		names = append(names, e.Schema.Columns[i].Name)
	}
	return names, true
}
