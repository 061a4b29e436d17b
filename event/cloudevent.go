package event

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/row"
)

// CloudEvents 1.0 is a second form of envelopes. In JSON everything is a member ("structured"); otherwise the
// attributes are headers beside the data ("binary"). Values of an envelope that the specification does not name are
// extensions; correlationid, causationid and traceparent are documented extensions. Conversion to this form and back
// loses nothing.

// cloudAttribute is an attribute of a CloudEvent. get returns its text, or "" for none, and set parses it.
type cloudAttribute struct {
	name string
	bare bool // an Integer or a Boolean, which is no string in JSON
	get  func(e *Envelope) string
	set  func(e *Envelope, text string) error
}

// cloudAttributes are all attributes but specversion and datacontenttype. Names have lower-case letters and digits
// only.
var cloudAttributes = []cloudAttribute{
	textAttribute("id", func(e *Envelope) *string { return &e.ID }),
	{name: "source", get: func(e *Envelope) string { return escapeReference(e.Source) }, set: func(e *Envelope, text string) (err error) {
		e.Source, err = url.PathUnescape(text)
		return err
	}},
	textAttribute("type", func(e *Envelope) *string { return &e.Type }),
	textAttribute("subject", func(e *Envelope) *string { return &e.Subject }),
	{name: "time", get: func(e *Envelope) string {
		return omitIf(e.Time.IsZero(), string(appendTime(make([]byte, 0, len(timestampLayout)), e.Time)))
	}, set: func(e *Envelope, text string) (err error) {
		e.Time, err = time.Parse(time.RFC3339Nano, text)
		return err
	}},
	{name: "eventversion", bare: true, get: func(e *Envelope) string { return omitIf(e.Version == 0, strconv.Itoa(e.Version)) }, set: func(e *Envelope, text string) (err error) {
		e.Version, err = strconv.Atoi(text)
		return err
	}},
	textAttribute("correlationid", func(e *Envelope) *string { return &e.CorrelationID }),
	textAttribute("causationid", func(e *Envelope) *string { return &e.CausationID }),
	textAttribute("traceparent", func(e *Envelope) *string { return &e.TraceParent }),
	jsonAttribute("key", func(e *Envelope) *json.RawMessage { return &e.Key }),
	jsonAttribute("metadata", func(e *Envelope) *json.RawMessage { return &e.Metadata }),
	{name: "offset", get: func(e *Envelope) string { return e.Place.String() }, set: func(e *Envelope, text string) (err error) {
		e.Place, err = ParsePlace(text)
		return err
	}},
	{name: "transactionlsn", get: func(e *Envelope) string {
		return omitIf(e.Transaction.LSN == 0, string(appendLSN(make([]byte, 0, 17), e.Transaction.LSN)))
	}, set: func(e *Envelope, text string) (err error) {
		e.Transaction.LSN, err = parseLSN(text)
		return err
	}},
	{name: "recovered", bare: true, get: func(e *Envelope) string { return omitIf(!e.Recovered, "true") }, set: func(e *Envelope, text string) (err error) {
		e.Recovered, err = strconv.ParseBool(text)
		return err
	}},
	// These are strings: an Integer of CloudEvents has 31 bits.
	countAttribute("transactionxid", func(e *Envelope) *uint32 { return &e.Transaction.XID }),
	countAttribute("transactionindex", func(e *Envelope) *uint32 { return &e.Transaction.Index }),
	countAttribute("transactioncount", func(e *Envelope) *uint32 { return &e.Transaction.Count }),
}

func textAttribute(name string, field func(*Envelope) *string) cloudAttribute {
	return cloudAttribute{name: name, get: func(e *Envelope) string { return *field(e) }, set: func(e *Envelope, text string) error {
		*field(e) = text
		return nil
	}}
}

func jsonAttribute(name string, field func(*Envelope) *json.RawMessage) cloudAttribute {
	return cloudAttribute{name: name, get: func(e *Envelope) string { return string(*field(e)) }, set: func(e *Envelope, text string) error {
		if !json.Valid([]byte(text)) {
			return errors.New("it is not JSON")
		}
		*field(e) = json.RawMessage(text)
		return nil
	}}
}

func countAttribute(name string, field func(*Envelope) *uint32) cloudAttribute {
	return cloudAttribute{name: name, get: func(e *Envelope) string {
		return omitIf(*field(e) == 0, strconv.FormatUint(uint64(*field(e)), 10))
	}, set: func(e *Envelope, text string) error {
		n, err := strconv.ParseUint(text, 10, 32)
		*field(e) = uint32(n)
		return err
	}}
}

// omitIf returns text, or "" if nothing is true. An attribute without text is left out.
func omitIf(nothing bool, text string) string {
	if nothing {
		return ""
	}
	return text
}

const cloudVersion = "1.0"

// AppendCloudEvent appends the envelope as a CloudEvent in JSON, application/cloudevents+json.
func (e *Envelope) AppendCloudEvent(dst []byte) []byte {
	dst = append(dst, `{"specversion":"`+cloudVersion+`"`...)
	for i := range cloudAttributes {
		a := &cloudAttributes[i]
		value := a.get(e)
		if value == "" {
			continue
		}
		dst = append(dst, `,"`...)
		dst = append(dst, a.name...)
		dst = append(dst, `":`...)
		if a.bare {
			dst = append(dst, value...)
		} else {
			dst = row.AppendJSONString(dst, []byte(value))
		}
	}
	if e.Data != nil {
		dst = append(dst, `,"datacontenttype":"application/json","data":`...)
		dst = append(dst, e.Data...)
	}
	return append(dst, '}')
}

// ParseCloudEvent reads what AppendCloudEvent writes, even if another program has encoded it again. Attributes that
// were added are left out.
func ParseCloudEvent(text []byte) (Envelope, error) {
	members := map[string]json.RawMessage{}
	if err := json.Unmarshal(text, &members); err != nil {
		return Envelope{}, fmt.Errorf("read CloudEvent: %w", err)
	}
	if members["data_base64"] != nil {
		return Envelope{}, errors.New("read CloudEvent: its data is not JSON")
	}
	return parseCloud(members["data"], func(name string) (string, error) {
		value := members[name]
		if value == nil || string(value) == "null" {
			return "", nil
		}
		if value[0] != '"' {
			return string(value), nil
		}
		var text string
		err := json.Unmarshal(value, &text)
		return text, err
	})
}

// CloudEventHeaders calls set with the envelope's attributes as headers of HTTP, or of a broker's message that has Data
// as its body.
func (e *Envelope) CloudEventHeaders(set func(name, value string)) {
	e.CloudEventAttributes(func(name, value string) { set("ce-"+name, EscapeHeader(value)) })
	if e.Data != nil {
		set("content-type", "application/json")
	}
}

// CloudEventAttributes calls set with the envelope's attributes. Their names have no prefix, and their values are not
// escaped.
func (e *Envelope) CloudEventAttributes(set func(name, value string)) {
	set("specversion", cloudVersion)
	for i := range cloudAttributes {
		if value := cloudAttributes[i].get(e); value != "" {
			set(cloudAttributes[i].name, value)
		}
	}
}

// ParseCloudEventHeaders reads the headers that CloudEventHeaders sets. get returns the value of a header, or "" if it
// is missing.
func ParseCloudEventHeaders(get func(name string) string, data []byte) (Envelope, error) {
	if len(data) == 0 {
		data = nil
	} else if !json.Valid(data) {
		return Envelope{}, errors.New("read CloudEvent: its data is not JSON")
	}
	return parseCloud(data, func(name string) (string, error) { return url.PathUnescape(get("ce-" + name)) })
}

// parseCloud makes an envelope of attributes and data.
func parseCloud(data json.RawMessage, get func(name string) (string, error)) (Envelope, error) {
	if version, err := get("specversion"); err != nil || version != cloudVersion {
		return Envelope{}, fmt.Errorf("read CloudEvent: specversion is %q, want %s", version, cloudVersion)
	}
	e := Envelope{Data: data}
	for i := range cloudAttributes {
		a := &cloudAttributes[i]
		value, err := get(a.name)
		if err == nil && value != "" {
			err = a.set(&e, value)
		}
		if err != nil {
			return Envelope{}, fmt.Errorf("read CloudEvent: %s %q: %w", a.name, value, err)
		}
	}
	if e.ID == "" || e.Type == "" || e.Source == "" {
		return Envelope{}, errors.New("read CloudEvent: id, type or source is missing")
	}
	return e, nil
}

// The bytes that need no escape in a URI reference, and in the value of a header.
var (
	referenceBytes = newByteSet(func(c byte) bool {
		return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || strings.IndexByte("-._~:/?#@!$&'()*+,;=", c) >= 0
	})
	headerBytes = newByteSet(func(c byte) bool { return c > ' ' && c <= '~' && c != '"' && c != '%' })
)

// escapeReference percent-escapes what a URI reference must not contain, and the percent sign.
func escapeReference(text string) string { return escape(text, referenceBytes) }

// EscapeHeader percent-escapes what the value of a header must not contain, as CloudEvents requires.
func EscapeHeader(text string) string { return escape(text, headerBytes) }
