package tracing

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Values of the enumerations SpanKind and StatusCode.
const (
	kindInternal = 1
	kindConsumer = 5
	statusError  = 2
)

// serviceName is the attribute of the resource that Config.Service sets.
const serviceName = "service.name"

// textBytesMax is the length at which a text in an attribute is cut.
const textBytesMax = 256

// span is a span in the JSON encoding of OTLP: ids are hexadecimal, and 64-bit integers are strings.
type span struct {
	TraceID    string      `json:"traceId"`
	ID         string      `json:"spanId"`
	ParentID   string      `json:"parentSpanId"`
	Name       string      `json:"name"`
	Kind       int         `json:"kind"`
	Start      int64       `json:"startTimeUnixNano,string"`
	End        int64       `json:"endTimeUnixNano,string"`
	Attributes []attribute `json:"attributes"`
	Status     status      `json:"status,omitzero"`
}

type status struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
}

type attribute struct {
	Key   string `json:"key"`
	Value value  `json:"value"`
}

// value is an AnyValue. Exactly one field is set.
type value struct {
	Text    *string `json:"stringValue,omitempty"`
	Integer string  `json:"intValue,omitempty"`
	Boolean *bool   `json:"boolValue,omitempty"`
	Array   *array  `json:"arrayValue,omitempty"`
}

type array struct {
	Values []value `json:"values"`
}

func text(s string) value {
	if len(s) > textBytesMax {
		s = strings.ToValidUTF8(s[:textBytesMax], "") + "…"
	}
	return value{Text: &s}
}

func integer(n int64) value { return value{Integer: strconv.FormatInt(n, 10)} }

func boolean(b bool) value { return value{Boolean: &b} }

func texts(list []string) value {
	values := make([]value, len(list))
	for i, s := range list {
		values[i] = text(s)
	}
	return value{Array: &array{values}}
}

// encodeRequest returns an ExportTraceServiceRequest.
func encodeRequest(cfg Config, spans []span) ([]byte, error) {
	type object = map[string]any
	attributes := map[string]string{"service.version": cfg.Version}
	maps.Copy(attributes, cfg.Attributes)
	attributes[serviceName] = cfg.Service
	var resource []attribute
	for _, key := range slices.Sorted(maps.Keys(attributes)) {
		resource = append(resource, attribute{key, text(attributes[key])})
	}
	return json.Marshal(object{"resourceSpans": []object{{
		"resource":   object{"attributes": resource},
		"scopeSpans": []object{{"scope": object{"name": "lanternist"}, "spans": spans}},
	}}})
}

// rejectedSpans returns how many spans an ExportTraceServiceResponse rejects. Some collectors report success with an
// empty body or plain text, so any other body rejects none.
func rejectedSpans(body []byte) int {
	var response struct {
		PartialSuccess struct{ RejectedSpans json.Number }
	}
	if json.Unmarshal(body, &response) != nil {
		return 0
	}
	n, err := strconv.Atoi(response.PartialSuccess.RejectedSpans.String())
	if err != nil {
		return 0
	}
	return max(0, n)
}
