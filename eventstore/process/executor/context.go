package executor

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process"
)

// maxCorrelationHeader limits the escaped correlation id, in bytes. A service may refuse a request with a longer header.
const maxCorrelationHeader = 1024

// maxMetadata limits the JSON that an instance inherits besides its trace context, in bytes. Each of its events repeats
// it, and it fits into a header of 8 KiB when it is escaped.
const maxMetadata = 2 << 10

// traceOf returns the trace context of an event. It omits malformed values. An event of the event store may have its
// traceparent in its metadata.
func traceOf(e *event.Envelope) (t process.Trace) {
	var metadata struct{ TraceParent, TraceState any }
	if bytes.Contains(e.Metadata, []byte(`"trace`)) && json.Unmarshal(e.Metadata, &metadata) == nil {
		t.Parent, _ = metadata.TraceParent.(string)
		t.State, _ = metadata.TraceState.(string)
	}
	return process.NewTrace(cmp.Or(e.TraceParent, t.Parent), t.State)
}

// inherit returns the metadata of the instance that an event starts. The smallest members are taken first.
func (d *Decider) inherit(e *event.Envelope, trace process.Trace) json.RawMessage {
	listed := d.process.Metadata
	members := membersOf(e.Metadata, func(name string) bool {
		return slices.Contains(listed, name) || listed == nil && d.x.allMetadata && process.CheckMember(name) == nil
	})
	slices.SortStableFunc(members, func(a, b string) int { return len(a) - len(b) })
	room, wanted := maxMetadata-len("{"), len(members)
	members = slices.DeleteFunc(members, func(member string) bool { return !fitsJSONB(member) })
	for n, member := range members {
		if room -= len(member) + len(","); room < 0 {
			members = members[:n]
			break
		}
	}
	if len(members) < wanted {
		d.x.log.Warn("members of metadata not passed on: they are too large, or invalid as jsonb", "process", d.process.Name,
			"event", e.ID, "members", wanted-len(members), "fix", "list the needed ones under metadata in the process")
	}
	if trace.Parent != "" { // both values are printable ASCII, which Go quotes as JSON does
		members = append(members, `"traceparent":`+strconv.Quote(trace.Parent))
	}
	if trace.State != "" {
		members = append(members, `"tracestate":`+strconv.Quote(trace.State))
	}
	return objectOf(members)
}

// membersOf returns the wanted members of an object as "name":value, in valid UTF-8 and in the order of their names.
// Other JSON has none.
func membersOf(object json.RawMessage, wanted func(name string) bool) (members []string) {
	var values map[string]any
	decoder := json.NewDecoder(bytes.NewReader(object))
	decoder.UseNumber()
	if decoder.Decode(&values) != nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if wanted(name) {
			text, _ := json.Marshal(map[string]any{name: values[name]}) // it was JSON
			members = append(members, string(text[1:len(text)-1]))
		}
	}
	return members
}

// objectOf returns the object that has the members, or nil for none.
func objectOf(members []string) json.RawMessage {
	if len(members) == 0 {
		return nil
	}
	return []byte("{" + strings.Join(members, ",") + "}")
}

// fitsJSONB reports whether Postgres stores a member at about its size. It refuses U+0000, and expands exponents.
func fitsJSONB(member string) bool {
	tokens := jsontext.NewDecoder(strings.NewReader("{"+member+"}"), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	for {
		token, err := tokens.ReadToken()
		if err != nil || token.Kind() == '"' && strings.ContainsRune(token.String(), 0) || token.Kind() == '0' && strings.ContainsAny(token.String(), "eE") {
			return errors.Is(err, io.EOF)
		}
	}
}

// transactionContext returns the argument of lanternist.context for an SQL step. That costs an event of the journal, so
// it is nil for an instance that got no context.
func (c *call) transactionContext() any {
	if c.Metadata == nil && c.Trace.Parent == "" && cmp.Or(c.CorrelationID, c.stream) == c.stream {
		return nil
	}
	given := event.Context{CausationID: c.id, TraceParent: c.Trace.Parent, Metadata: c.Metadata}
	if len(c.CorrelationID) <= maxCorrelationHeader {
		given.CorrelationID = c.CorrelationID
	}
	text, _ := given.JSON() // the metadata was read from jsonb
	return string(text)
}

// setContext sets the headers that link a request to the event that started its instance. They have the names and the
// escapes that they have in a webhook. A service may be a third party, so it gets only metadata that the process lists.
func (c *call) setContext(header http.Header) {
	header.Set("Ce-Causationid", c.id)
	isListed := func(name string) bool { return slices.Contains(c.process.Metadata, name) }
	if metadata := objectOf(membersOf(c.Metadata, isListed)); metadata != nil {
		header.Set("Ce-Metadata", event.EscapeHeader(string(metadata)))
	}
	if id := event.EscapeHeader(cmp.Or(c.StartCorrelationID, c.CorrelationID)); id != "" && len(id) <= maxCorrelationHeader {
		header.Set("Ce-Correlationid", id)
	}
	if c.Trace.Parent != "" {
		header.Set("Traceparent", c.Trace.Parent)
	}
	if c.Trace.State != "" {
		header.Set("Tracestate", c.Trace.State)
	}
}
