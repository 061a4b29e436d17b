package views

import (
	"slices"
	"time"

	"go.yaml.in/yaml/v3"
)

// Definition is one view as declared, not yet checked against any table.
type Definition struct {
	Name string
	File string
	Line int

	node         *yaml.Node
	from         word
	fields       []*fieldDef
	where        *exprDef
	versionField word // the field that counts the root row's versions, or ""
	search       *searchDef
	cache        *cacheDef

	postgres *postgresDef
	access   *word     // the key of the access section; may be nil
	rules    *rulesDef // nil unless that section has rules

	text      *textDef      // may be nil
	embedding *embeddingDef // may be nil
	tuning    Tuning
	alphabets []alphabetDef // sorted by path
	contains  []word

	group   *groupDef   // nil unless the view has group_by
	union   []branchDef // if there are branches, from, fields and where are empty
	schemas *schemasDef // nil unless the view has schemas

	expanded  []string // the schemas that a stored definition was built for, in place of the pattern; else nil
	precedent Precedent
}

// groupDef is the group_by and rows of a view. Such a view has one document for each group of rows.
type groupDef struct {
	line   int
	keys   []groupKeyDef
	fields []*fieldDef // rows.fields: computed fields and joins of each row, for aggregates
	where  *exprDef    // rows.where: selects the rows that are grouped; may be nil
}

// groupKeyDef is one key of group_by. term is a column or a key form; it equals name if the key has no value.
type groupKeyDef struct {
	name word
	term word
}

// branchDef is one branch of a union. def has the view's name and file, the branch's line, from, fields and where,
// and no sink.
type branchDef struct {
	name word
	def  *Definition
}

// schemasDef repeats a view for each schema whose name matches a pattern.
type schemasDef struct {
	like  word // a pattern in which * stands for any text
	field word // the field that shows the schema's name, or ""
}

// Source is Text without the rules and the Tuning. Generations store it, so editing rules or tuning changes no
// generation. A view that can be searched has "access: prepared" in place of the rules; see View.Prepared.
func (d *Definition) Source() string { return d.sourceWith() }

// StoredSource is Source with the line "edition: 2027", which is part of the stored form. Stored digests of definitions
// cover that line, and without it a node of an earlier release would compile a different view.
func (d *Definition) StoredSource() string {
	return d.sourceWith(&yaml.Node{Kind: yaml.ScalarNode, Value: "edition"}, &yaml.Node{Kind: yaml.ScalarNode, Value: "2027"})
}

// sourceWith returns Source with further keys and values.
func (d *Definition) sourceWith(pairs ...*yaml.Node) string {
	if d.node == nil {
		return ""
	}
	whole := *d.node
	if whole.Kind == yaml.MappingNode {
		whole.Content = slices.Concat(whole.Content, pairs)
	}
	n := withoutTuning(withoutKey(&whole, "access"))
	if d.prepared() {
		n = withPrepared(n)
	}
	return sourceOf(n)
}

// Text returns the definition as a text of its own, which Parse reads as the same definition. The text has no
// comments, and needs no anchor of another view. It is "" if it would be larger than 256 KiB.
func (d *Definition) Text() string {
	if d.node == nil {
		return ""
	}
	return sourceOf(d.node)
}

// word is a piece of text and the line it stands on.
type word struct {
	text string
	line int
}

// fieldKind is the kind of a field in a definition.
type fieldKind uint8

const (
	columnField fieldKind = iota
	joinField
	aggregateField
	exprField
	mergeField // the numbers are part of every hash: new kinds come last
)

// fieldDef is one member of a fields mapping.
type fieldDef struct {
	name word
	kind fieldKind
	as   string
	// hidden leaves the field out of the document; expressions and aggregates can still use it. For a join it equals
	// join.hidden.
	hidden bool
	// broken marks a field whose mistake was reported. It is an expression of unknown type, so that its uses compile.
	broken bool

	column   word     // columnField
	join     *joinDef // joinField
	op       word     // aggregateField: count, sum, avg, min, max, value or list
	of       word     // aggregateField: "items", "items.price" or "orders.items.qty"
	distinct bool     // aggregateField: take each value once
	expr     *exprDef // exprField
	merge    *mergeDef
}

// mergeDef is the definition of a field that merges the rows of a join, by a policy or by an expression.
type mergeDef struct {
	of      word // "versions.email", or "versions" for whole rows
	by      word // a policy, or "" with expr
	at      []word
	source  word
	prefer  []word
	removed word
	tag     word
	expr    *exprDef
	value   word // with expr over whole rows: the column that the field shows
}

// joinDef is a one, many or ancestors join.
type joinDef struct {
	many    bool // also set for ancestors
	table   word
	through word // link table, or ""
	on      []pairDef
	to      []pairDef
	fields  []*fieldDef
	value   word   // the one column whose values the list has, or ""
	key     word   // names the field that has the key of each row, or ""; see keyed.go
	member  word   // names the field that has its value
	as      string // "nested", or ""
	orderBy []orderDef
	limit   int // 0 is none
	where   *exprDef
	hidden  bool

	when         *exprDef // over the parent's row; if it is false, the join is empty
	throughWhere *exprDef // over the row of the link table
	ancestors    bool
	parent       []word // ancestors: the columns that refer to the primary key of the parent row, in the key's order
}

// pairDef is one line of on or to: a column of the table being joined equals one of the table joined from. Each side is
// a column or a key form. The compiler decides which, because a column of exactly that name takes precedence.
type pairDef struct {
	joined word
	from   word
}

// orderDef is one column of order_by.
type orderDef struct {
	column     word // may end in "nulls first" or "nulls last"; the compiler decides, because a column of that name wins
	descending bool
}

// exprDef is a CEL expression. line is where its text begins.
type exprDef struct {
	text string
	line int
}

type searchDef struct {
	options SearchOptions
}

type cacheDef struct {
	ttl     time.Duration
	lookups [][]word
}
