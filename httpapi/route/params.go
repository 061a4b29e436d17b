package route

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/docpath"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/views/query"
)

// A query parameter is declared once, as a field of an operation's input. Its type and tags become the schema that
// /openapi.json shows, and by which readQuery reads requests:
//
//	type, enum, minimum …  what a value must be
//	format                 a form of text that JSON Schema does not define; see textFormats
//	minLength:"1"          an empty value is refused. Without it, an empty value is the same as none
//	a list                 may be repeated. Other parameters may not, unless their format can join values

// textFormat is a form of text that a parameter has.
type textFormat struct {
	check func(text string) error // nil: any text
	join  string                  // joins repeated values; "" when the parameter may not be repeated
	time  bool                    // may be a time with a zone
}

// textFormats are the formats by their names in a schema. Spaces around a value of any of them are removed.
var textFormats = map[string]textFormat{
	"name":      {},
	"keys":      {join: ","},
	"cursor":    {},
	"token":     {check: func(text string) error { _, err := ParseToken(text); return err }},
	"wait":      {check: func(text string) error { _, err := parseWait(text); return err }},
	"offset":    {check: func(text string) error { _, err := event.ParsePlace(text); return err }},
	"moment":    {check: checkMoment, time: true},
	"position":  {check: checkPosition, time: true},
	"date-time": {check: checkTime, time: true},
	"filter":    {check: func(text string) error { _, err := query.ParseFilters(text); return QueryError(err) }, join: " "},
	"sort":      {check: func(text string) error { _, err := query.ParseSort(text); return QueryError(err) }, join: ","},
}

// QueryError returns an error of package query without the prefix that every answer to a bad query has.
func QueryError(err error) error {
	if err == nil {
		return nil
	}
	return errors.New(strings.TrimPrefix(err.Error(), query.ErrBadQuery.Error()+": "))
}

func checkMoment(text string) error {
	if strings.Contains(text, "/") { // ParseMoment ignores what follows a position
		if t, err := ParseToken(text); err != nil || t.XID != 0 {
			return errors.New("want a position such as 0/16B3748, or a time with its zone such as 2026-01-31T12:00:00Z")
		}
	}
	_, err := asof.ParseMoment(text)
	return err
}

func checkPosition(text string) error {
	if _, err := envelopes.ParseCursor(text); err == nil {
		return nil
	}
	_, err := stream.ParsePosition(text)
	return err
}

func checkTime(text string) error {
	if _, err := time.Parse(time.RFC3339Nano, text); err != nil {
		return errors.New("want a time with its zone, such as 2026-01-31T12:00:00Z")
	}
	return nil
}

// EmptyRefused marks an operation that refuses every empty value. Such an operation changes what its parameters select,
// and an empty value would select more than was meant.
const EmptyRefused = "empty values are refused"

// readQuery checks the query parameters of every request before its operation reads them. It answers with all problems
// at once. It brings each parameter into the form that the operation reads: without surrounding spaces, and with
// repeated values joined unless the operation reads a list.
func readQuery(registry huma.Registry) func(ctx huma.Context, next func(huma.Context)) {
	return func(ctx huma.Context, next func(huma.Context)) {
		r, w := humago.Unwrap(ctx)
		if r.URL.RawQuery == "" {
			next(ctx)
			return
		}
		q := queryReader{op: ctx.Operation(), registry: registry, given: map[string][]string{}, read: url.Values{}}
		q.parse(r.URL.RawQuery)
		for _, name := range q.names {
			q.parameter(name)
		}
		q.missing()
		q.documentID(r)
		if len(q.problems) > 0 {
			p := NewProblem(CodeInvalidRequest, "validation failed")
			p.Errors = q.problems
			WriteProblem(w, p)
			return
		}
		r.URL.RawQuery = q.read.Encode()
		next(ctx)
	}
}

// queryReader reads the query of one request.
type queryReader struct {
	op       *huma.Operation
	registry huma.Registry
	given    map[string][]string
	names    []string // of given, in the order of the request
	read     url.Values
	problems []*huma.ErrorDetail
}

func (q *queryReader) fail(name string, value any, format string, args ...any) {
	q.problems = append(q.problems, &huma.ErrorDetail{Location: "query." + name, Value: value, Message: fmt.Sprintf(format, args...)})
}

// parse splits a query into names and values. Unlike url.ParseQuery, it drops no parameter.
func (q *queryReader) parse(raw string) {
	for pair := range strings.SplitSeq(raw, "&") {
		if pair == "" {
			continue
		}
		escaped, value, valued := strings.Cut(pair, "=")
		name, err := url.QueryUnescape(escaped)
		if err == nil {
			value, err = url.QueryUnescape(value)
		}
		if err != nil {
			q.fail(cmp.Or(name, escaped), pair, "%v: write %% as %%25", err)
			continue
		}
		if p := q.declared(name); !valued && p != nil && p.Schema.Type == huma.TypeBoolean {
			value = "true" // ?highlight
		}
		if _, again := q.given[name]; !again {
			q.names = append(q.names, name)
		}
		q.given[name] = append(q.given[name], value)
	}
}

// declared returns the declared parameter of a name, or nil.
func (q *queryReader) declared(name string) *huma.Param {
	for _, p := range q.op.Parameters {
		if p.In == "query" && p.Name == name && !isOpen(p) {
			return p
		}
	}
	return nil
}

// isOpen reports whether p stands for parameters whose names depend on the view.
func isOpen(p *huma.Param) bool { return p.In == "query" && p.Schema.Type == huma.TypeObject }

// parameter reads one parameter.
func (q *queryReader) parameter(name string) {
	values := q.given[name]
	p := q.declared(name)
	if p == nil {
		if slices.ContainsFunc(q.op.Parameters, isOpen) {
			q.lookupField(name, values)
			return
		}
		q.fail(name, values[0], "%s", q.unknown(name))
		return
	}
	schema, format := p.Schema, textFormats[p.Schema.Format]
	list := schema.Type == huma.TypeArray
	exploded := list && p.Explode != nil && *p.Explode
	switch {
	case len(values) > 1 && !list && format.join == "":
		q.fail(name, values, "is given %d times, and takes one value", len(values))
		return
	case list && !exploded:
		values = strings.Split(strings.Join(values, ","), ",")
	}
	if list {
		schema, format.join = schema.Items, ","
	}
	var kept []string
	for _, value := range values {
		text, ok := q.value(name, value, schema)
		if !ok {
			return
		}
		if text != "" {
			kept = append(kept, text)
		}
	}
	switch {
	case len(kept) == 0:
	case exploded:
		q.read[name] = kept
	case schema.Format == "filter":
		q.read.Set(name, query.JoinFilters(kept))
	default:
		q.read.Set(name, strings.Join(kept, format.join))
	}
}

// value returns one value in the form that the operation reads. It reports false after a problem.
func (q *queryReader) value(name, given string, schema *huma.Schema) (string, bool) {
	text := given
	_, formatted := textFormats[schema.Format]
	if formatted || schema.Type != huma.TypeString || len(schema.Enum) > 0 {
		text = strings.TrimSpace(text)
	}
	if text == "" && given != "" && textFormats[schema.Format].join == "" {
		q.fail(name, given, "has only spaces")
		return "", false
	}
	if text == "" {
		_, strict := q.op.Metadata[EmptyRefused]
		if strict || schema.Type == huma.TypeBoolean || schema.MinLength != nil && *schema.MinLength > 0 {
			q.fail(name, given, "is empty: give it a value, or leave it out")
			return "", false
		}
		return "", true
	}
	if textFormats[schema.Format].time {
		text = RestoreZoneSign(text)
	}
	typed, err := parseValue(text, schema)
	if err != nil {
		hint := ""
		if bare := strings.Trim(text, quotes); strings.TrimLeft(text, quotes) != text && strings.TrimRight(text, quotes) != text {
			if _, err := parseValue(bare, schema); err == nil {
				hint = "; write it without quotes: " + bare
			}
		}
		q.fail(name, given, "%v%s", err, hint)
		return "", false
	}
	var result huma.ValidateResult
	huma.Validate(q.registry, schema, huma.NewPathBuffer([]byte("query."+name), len("query."+name)), huma.ModeWriteToServer, typed, &result)
	for _, err := range result.Errors {
		if detail, ok := errors.AsType[*huma.ErrorDetail](err); ok {
			q.problems = append(q.problems, detail)
		}
	}
	return text, len(result.Errors) == 0
}

// quotes are the quotation marks that users or their editors may put around a value.
const quotes = "\"'`“”„‟‘’‚‛«»"

// lostPlus matches a time whose zone has a space instead of the plus sign: in a URL, an unescaped + means a space.
var lostPlus = regexp.MustCompile(`(T\d\d:\d\d[\d:.]*) (\d\d(:?\d\d)?)$`)

// RestoreZoneSign restores the plus sign in the zone of a time, which a URL has turned into a space.
func RestoreZoneSign(text string) string { return lostPlus.ReplaceAllString(text, "$1+$2") }

// parseValue reads a value by the type and the format of its schema.
func parseValue(text string, schema *huma.Schema) (any, error) {
	switch schema.Type {
	case huma.TypeBoolean:
		if b, err := strconv.ParseBool(text); err == nil {
			return b, nil
		}
		return nil, errors.New("want true or false")
	case huma.TypeInteger:
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return n, nil
		}
		if n, err := strconv.ParseUint(text, 10, 64); err == nil {
			return n, nil
		}
		return nil, errors.New("want a whole number")
	case huma.TypeNumber:
		if n, err := strconv.ParseFloat(text, 64); err == nil && !math.IsNaN(n) && !math.IsInf(n, 0) {
			return n, nil
		}
		return nil, errors.New("want a number, such as 0.5")
	}
	if check := textFormats[schema.Format].check; check != nil {
		return text, check(text)
	}
	return text, nil
}

// lookupField reads a parameter that names a field of a lookup.
func (q *queryReader) lookupField(name string, values []string) {
	if len(values) != 1 || values[0] == "" {
		q.fail(name, values, "want one value that is not empty")
		return
	}
	q.read.Set(name, values[0])
}

// missing finds the required parameters that were not given.
func (q *queryReader) missing() {
	for _, p := range q.op.Parameters {
		if p.In == "query" && p.Required && !isOpen(p) && len(q.given[p.Name]) == 0 {
			q.fail(p.Name, nil, "required query parameter is missing")
		}
	}
}

// unknown returns the message for a parameter that the operation does not declare.
func (q *queryReader) unknown(name string) string {
	var names []string
	for _, p := range q.op.Parameters {
		if p.In == "query" {
			names = append(names, p.Name)
		}
	}
	const unknown = "unknown query parameter"
	if near, ok := diag.Nearest(name, names); ok && len(name) <= NameBytesMax {
		return fmt.Sprintf("%s; did you mean %q?", unknown, near)
	}
	switch {
	case len(names) == 0:
		return unknown + "; this request takes none"
	case strings.ContainsAny(name, ":<>") && slices.Contains(names, "filter"):
		return unknown + "; the conditions of a filter are separated by a space (%20 or + in a URL), and & in a value is written %26"
	}
	return unknown + "; this request takes " + strings.Join(names, ", ")
}

// NameBytesMax bounds the work done for a name that is wrong anyway.
const NameBytesMax = 64

// ViewInput names a view.
type ViewInput struct {
	View string `path:"view" doc:"Name of the view."`
}

// describeDocumentID adds the parameter that takes any id to the routes of one document.
func describeDocumentID(_ *huma.OpenAPI, op *huma.Operation) {
	if strings.HasPrefix(op.Path, "/v1/views/{view}/{id}") {
		op.Parameters = append(op.Parameters, &huma.Param{
			Name: docpath.Parameter, In: "query", Schema: &huma.Schema{Type: huma.TypeString},
			Description: "The id, if the path has - in its place. It takes every id, also search, .. and the empty one.",
		})
	}
}

// documentID checks an id in the query. The path must have the placeholder, because a proxy may allow requests by
// their paths.
func (q *queryReader) documentID(r *http.Request) {
	ids := q.given[docpath.Parameter]
	switch {
	case len(ids) != 1 || q.declared(docpath.Parameter) == nil:
	case r.PathValue("id") != docpath.Placeholder:
		q.fail(docpath.Parameter, ids[0], "write %s in place of the id in the path", docpath.Placeholder)
	default:
		q.read[docpath.Parameter] = ids // also the empty id
	}
}
