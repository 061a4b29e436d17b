package reads

import (
	"net/http"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// The limits of the parameter fields.
const (
	selectedPathsMax = 100
	selectedBytesMax = 256 // of one path
)

// selection checks the paths of the parameter fields. It returns nil if there are none. It knows only the fields that
// the caller sees, so a hidden path gets the answer of an unknown one. Its error is a Problem.
func (r *viewReader) selection(paths []string) (*rules.Selection, error) {
	if len(paths) == 0 {
		return nil, nil
	}
	if len(paths) > selectedPathsMax || slices.ContainsFunc(paths, func(path string) bool { return len(path) > selectedBytesMax }) {
		return nil, route.BadQuery("fields", nil, "want at most %d paths of up to %d bytes; name an object to get all its fields", selectedPathsMax, selectedBytesMax)
	}
	fields := r.view.Definition.Fields()
	if r.restricted() {
		fields = r.grant.Fields(fields)
	}
	for _, path := range paths {
		if !hasPath(fields, path) {
			return nil, route.BadQuery("fields", path, "the view has no field %q%s", path, diag.Suggestion(path, fieldPaths(fields)))
		}
	}
	return rules.Select(paths), nil
}

// hasPath reports whether a path names a field, or leads into a value whose members the view does not declare.
func hasPath(fields []views.Field, path string) bool {
	name, rest, below := strings.Cut(path, ".")
	i := slices.IndexFunc(fields, func(f views.Field) bool { return f.Name == name })
	switch {
	case i < 0 || !below:
		return i >= 0
	case len(fields[i].Children) > 0:
		return hasPath(fields[i].Children, rest)
	}
	t := &fields[i].Type
	for t.Class == row.Array && t.Elem != nil {
		t = t.Elem
	}
	return rest != "" && slices.Contains([]row.Class{row.JSON, row.HStore, row.Composite}, t.Class)
}

func fieldPaths(fields []views.Field) (paths []string) {
	for _, f := range fields {
		paths = append(append(paths, f.Path), fieldPaths(f.Children)...)
	}
	return paths
}

// finish cuts the document to a selection, which may be nil, and applies the header If-None-Match.
func (out *getOutput) finish(selection *rules.Selection, ifNoneMatch string) *getOutput {
	if selection != nil {
		out.Body, out.ETag = selection.Project(out.Body), strings.TrimSuffix(out.ETag, `"`)+"-f"+selection.Hash()+`"`
	}
	if matches(ifNoneMatch, out.ETag) {
		out.Status, out.Body = http.StatusNotModified, nil
	}
	return out
}

// selected returns the paths of a lookup's parameter fields, and the parameters that name no field of a lookup. If one
// of the lookups has a field called "fields", the parameter is its value.
func (in *lookupInput) selected(lookups []views.Lookup) (paths, fixed []string) {
	if slices.ContainsFunc(lookups, func(l views.Lookup) bool { return slices.Contains(l.Fields, "fields") }) {
		return nil, fixedParameters
	}
	for path := range strings.SplitSeq(in.Fields, ",") {
		if path = strings.TrimSpace(path); path != "" {
			paths = append(paths, path)
		}
	}
	return paths, append(slices.Clip(fixedParameters), "fields")
}
