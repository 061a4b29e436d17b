package views

import (
	"time"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views/embedding"
	"github.com/lanternist/lanternist/views/words"
)

// View is a compiled definition. It is immutable and safe for concurrent use; documents are composed by a
// Composer, which is not.
type View struct {
	name         string
	file         string
	hash         string
	binding      string
	source       string
	storedSource string // see Definition.StoredSource
	roots        roots
	rootOIDs     map[uint32]bool
	root         *object   // nil in a union
	group        *group    // nil unless the view has group_by
	objects      []*object // the root and every joined table, link tables included, parents first
	byTable      map[uint32][]*object
	tables       []uint32
	indexes      []mirror.Index
	keyIndexes   []mirror.Index // see FindID
	fields       []Field
	where        *program
	version      string
	search       *SearchOptions
	cache        *CacheOptions
	postgres     *PostgresOptions
	lookups      []lookupPath
	outline      []Line
	def          *Definition
	warnings     Problems
	refusals     Problems // without those of branches
	schemas      []*row.Schema
	byRow        bool
	filtered     bool
	prepared     bool
	outdated     bool // see InPlaceOf

	refusedRules Problems
	dependencies []string // see compiler.dependsOn
	places       int      // see compiler.nextPlace

	aliases Names
	unfit   map[string]string

	text      *words.Settings
	embedding *embedding.Settings
	contains  []string

	// A union composes nothing itself. Its objects are those of all branches, and its lookups only have their types.
	union    *union // nil for any other view
	branches []*branch
	tenants  bool // the branches are the schemas that a pattern has matched
}

// Warnings returns the expressions that compile, but may not do what was meant.
func (v *View) Warnings() Problems { return v.warnings }

// Name returns the view's name.
func (v *View) Name() string { return v.name }

// Hash returns a hash that changes whenever the documents, their mapping or their lookups may change. It covers the
// definition and the types of the columns that it uses. It is the same in every process.
func (v *View) Hash() string { return v.hash }

// Source returns the text of the definition that the view was compiled from. See Definition.Source.
func (v *View) Source() string { return v.source }

// Filtered reports whether the definition has a where, which can leave rows of the root table without a document.
func (v *View) Filtered() bool { return v.filtered }

// Tables lists the OIDs of the tables that the view depends on, each once, in ascending order.
func (v *View) Tables() []uint32 { return v.tables }

// Indexes lists the mirror indexes that composing, FindID and finding affected documents need. Joins on a primary key,
// or on the first columns of one, need none.
func (v *View) Indexes() []mirror.Index { return v.indexes }

// Fields describes the document, in its order, for mappings. Hidden joins are not part of it.
func (v *View) Fields() []Field { return v.fields }

// Version returns the field of the document that counts the versions of its root row: an integer column that every
// change of the row raises. It is "" if the view declares none.
func (v *View) Version() string { return v.version }

// Search returns the view's search section; nil if the view is not written to the search sink.
func (v *View) Search() *SearchOptions { return v.search }

// Cache returns the view's cache section; nil if the view is not written to the cache sink.
func (v *View) Cache() *CacheOptions { return v.cache }

// Field is one member of a document or of a joined object in it.
type Field struct {
	Name     string   // in its object: "sku"
	Path     string   // from the document: "items.sku"
	Type     row.Type // of a scalar. Class JSON: any JSON value. Of an array column: class Array
	As       string   // the type that the definition asks the search sink for; "" for the default
	Many     bool     // the value is a list: a many join, or a computed list
	Children []Field  // of a joined object, or of each object in the list; empty for scalars

	// SQL is set in a searched view, for a field whose values the engines would compare as texts.
	// It is also set for a field of the section alphabetical.
	SQL *sqlvalue.FieldSpec
	// Rounded is set in such a view for a number that Elasticsearch rounds to a double, or a time that it cuts to
	// milliseconds.
	Rounded bool
	// Decimal is set for a computed double that would be a numeric in SQL. Its Type is that of a float.
	Decimal bool
	// Keyed is set for a join with key and value. Searches can list the keys of such an object.
	Keyed bool

	isDuration bool // the text is a computed duration, such as "90s"
}

// SearchOptions is a view's search section. The maps are as in the definition, ready for encoding/json.
type SearchOptions struct {
	Settings map[string]any // index settings, which override the defaults
	Mappings map[string]any // properties by field name, which override those derived from the column types
	Analysis map[string]any // analyzers, tokenizers, filters and normalizers (index settings, "analysis")
	Dynamic  string         // "true", "false", "strict" or "runtime"; "" for the sink's default
}

// CacheOptions is a view's cache section.
type CacheOptions struct {
	TTL     time.Duration // how long a document stays without a change; 0 is for ever
	Lookups []Lookup
}

// Document is one composed document. Its memory belongs to the Composer until Reset.
type Document struct {
	Key  []byte // see View.Keys; for a table, its primary key (row.Schema.AppendKey)
	ID   string // see View.ID
	Body []byte // JSON, one line; nil when the document does not exist: its root row is gone or where excludes it
	// Lookups has the value of each declared lookup; "" when it is null, or when Body is nil.
	Lookups []string
	// Vector is set by the projector, for a view with an embedding section.
	Vector embedding.Vector
}
