package query

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/views/embedding"
	"github.com/lanternist/lanternist/views/words"
)

// Index describes what a sink has indexed of a view's documents.
type Index struct {
	Fields  map[string]*Field // by path
	Objects map[string]bool   // paths of objects, and of values that are only stored
	Open    []*Field          // flattened objects: every path below them is a field
	Growing []*Field          // objects with a dynamic mapping of their own, outer ones first
	Dynamic bool              // the engine may know further fields
	// Numbers reports that the numbers in flattened objects are indexed; see jsonnumbers.go. If they are not, NumbersObstacle
	// has the reason and the fix.
	Numbers         bool
	NumbersObstacle string

	Text      *words.Settings     // nil without a text section
	Embedding *embedding.Settings // nil without an embedding section
}

// NewIndex returns an index without fields.
func NewIndex() Index { return Index{Fields: map[string]*Field{}, Objects: map[string]bool{}} }

// Catalog has the fields that readers can use. Its methods do not change it, so they are safe for concurrent use.
type Catalog struct {
	Index
	Paths []string // of Fields, sorted

	partial bool // the reader is restricted, and hidden fields are left out
}

// NewCatalog returns the catalog of an index that has all its fields.
func NewCatalog(index Index) *Catalog {
	return &Catalog{Index: index, Paths: slices.Sorted(maps.Keys(index.Fields))}
}

// IgnoredField has the names of a document's fields that have a value which is stored but not indexed. The engine
// writes it.
const IgnoredField = "_ignored"

// IDField stands for the id of a document, in a filter with In. No field of a view has a path that begins with a dot.
const IDField = ".id"

// Find returns the field with a path, or nil.
func (c *Catalog) Find(path string) *Field {
	if path == IgnoredField && !c.partial { // its values name hidden fields
		return &Field{Path: path, Exact: path}
	}
	if f, ok := c.Fields[path]; ok {
		return f
	}
	for _, f := range c.Open {
		if strings.HasPrefix(path, f.Path+".") {
			return &Field{Path: path, Exact: path, Keyed: true, Object: f.Path, Nesting: f.Nesting, Origin: f.Origin, Lossy: f.Lossy, LengthMax: f.LengthMax}
		}
	}
	for _, f := range slices.Backward(c.Growing) {
		if strings.HasPrefix(path, f.Path+".") && !c.Objects[path] {
			return &Field{Path: path, Exact: path, Kind: KindAny, Nesting: f.Nesting}
		}
	}
	if c.Dynamic && path != "" && !strings.HasPrefix(path, "_") && !c.Objects[path] {
		return &Field{Path: path, Exact: path, Kind: KindAny}
	}
	return nil
}

// isOpen reports whether a path is that of a flattened object.
func (c *Catalog) isOpen(path string) bool {
	return slices.ContainsFunc(c.Open, func(f *Field) bool { return f.Path == path })
}

// Words lists the fields that q looks in.
func (c *Catalog) Words() []string {
	if c.Dynamic {
		return []string{"*"}
	}
	return c.list(func(f *Field) bool { return f.Words && !f.Apart })
}

// Texts lists the fields that can be highlighted.
func (c *Catalog) Texts() []string {
	return c.list(func(f *Field) bool { return f.Text && f.Words && !f.Apart })
}

func (c *Catalog) list(want func(f *Field) bool) []string {
	var list []string
	for _, path := range c.Paths {
		if want(c.Fields[path]) {
			list = append(list, path)
		}
	}
	return list
}

// nearest returns the known path that is most similar to an unknown one, or "".
func (c *Catalog) nearest(path string) string {
	for _, known := range c.Paths {
		if strings.HasSuffix(known, "."+path) {
			return known // named without its object
		}
	}
	if len(path) > suggestBytesMax {
		return ""
	}
	near, _ := diag.Nearest(path, c.Paths)
	return near
}

// suggestBytesMax bounds the work done for a name that is wrong anyway.
const suggestBytesMax = 128

// field returns the field with a path. For an unknown path, the error suggests a similar one.
func (c *Catalog) field(path string) (*Field, error) {
	if object := c.Fields[strings.TrimSuffix(path, allKeys)]; object != nil && object.HasKeys && object.Path != path {
		return nil, fmt.Errorf("%q stands for all keys only in facets; name one key", path)
	}
	if f := c.Find(path); f != nil {
		return f, nil
	}
	if c.Objects[path] {
		prefix := path + "."
		if i := slices.IndexFunc(c.Paths, func(p string) bool { return strings.HasPrefix(p, prefix) }); i >= 0 {
			return nil, fmt.Errorf("%q is an object: name a field of it, such as %q", path, c.Paths[i])
		}
		return nil, fmt.Errorf("%q is not indexed: give it a type with \"as\" in the view, such as keyword or double", path)
	}
	if name, _, _ := strings.Cut(path, "~"); c.Fields[name] != nil {
		return nil, fmt.Errorf(`the view has no field %q; after ~, quote a value that has one of : = < >, as in %s~"a:b"`, path, name)
	}
	if near := c.nearest(path); near != "" {
		return nil, fmt.Errorf("the view has no field %q; did you mean %q?", path, near)
	}
	if len(c.Paths) == 0 {
		return nil, fmt.Errorf("the view has no field %q", path)
	}
	return nil, fmt.Errorf("the view has no field %q; it has %s", path, sample(c.Paths))
}

// sample returns some of the names, for a message.
func sample(paths []string) string {
	if len(paths) > 12 {
		return strings.Join(paths[:12], ", ") + ", …"
	}
	return strings.Join(paths, ", ")
}

// exactField returns a field that has exact values.
func (c *Catalog) exactField(path, what string) (*Field, error) {
	f, err := c.field(path)
	if err != nil {
		return nil, err
	}
	if f.Point && f.Exact == "" {
		return nil, fmt.Errorf("%q cannot be %s: it is a place; use near with within or sort=%s", path, what, DistanceField)
	}
	if f.Exact == "" {
		return nil, fmt.Errorf(
			"%q cannot be %s: it is indexed for full text only, or not at all; \"as: keyword\" in the view would change that", path, what)
	}
	return f, nil
}

// documentField returns an exact field whose values belong to the document, not only to elements of a nested list in
// it.
func (c *Catalog) documentField(path, what string) (*Field, error) {
	f, err := c.exactField(path, what)
	if err == nil && f.Apart {
		return nil, fmt.Errorf("%q cannot be %s: its nested list %q is mapped without include_in_root", path, what, f.Nest)
	}
	return f, err
}
