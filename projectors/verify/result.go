package verify

import (
	"slices"

	"github.com/lanternist/lanternist/internal/jsonscan"
)

// Result is what a comparison found.
type Result struct {
	Against Against `json:"against"`
	// LSN is the first point that documents were compared at.
	LSN   string       `json:"lsn"`
	Seed  uint64       `json:"seed,omitempty"` // of the sample, if it was one
	Sinks []SinkResult `json:"sinks"`
	// Indexes are the view's indexes and summaries in the mirror that differ from the rows of their tables.
	Indexes []WrongIndex `json:"wrong_indexes,omitempty"`
	// FieldsWithoutColumn and ColumnsWithoutField are the names that only the view has, or only the query of RunQuery.
	// Documents and rows were compared without them.
	FieldsWithoutColumn []string `json:"fields_without_column,omitempty"`
	ColumnsWithoutField []string `json:"columns_without_field,omitempty"`
}

// WrongIndex is an index of the mirror, or a summary, that differs from the rows of its table.
type WrongIndex struct {
	Table    string   `json:"table"`
	Columns  []string `json:"columns"`
	Summary  bool     `json:"summary"` // summaries of groups by these columns are wrong, not an index
	Repaired bool     `json:"repaired"`
}

// Compared reports whether documents were compared. They are not if the expected ones would come from a wrong index.
func (r *Result) Compared() bool {
	return r.Against == AgainstSource || !slices.ContainsFunc(r.Indexes, func(ix WrongIndex) bool { return !ix.Summary && !ix.Repaired })
}

// Equal reports whether no wrong document, index or summary is left. A query must also have the fields of the view,
// and leave no document unsettled.
func (r *Result) Equal() bool {
	if len(r.FieldsWithoutColumn)+len(r.ColumnsWithoutField) > 0 {
		return false
	}
	for i := range r.Sinks {
		if r.Sinks[i].Left() > 0 || r.Against == AgainstQuery && r.Sinks[i].Unsettled > 0 {
			return false
		}
	}
	return !slices.ContainsFunc(r.Indexes, func(ix WrongIndex) bool { return !ix.Repaired })
}

// SinkResult is what was found in one sink. Each document counts once.
type SinkResult struct {
	Sink      string `json:"sink"`
	Compared  int64  `json:"compared"`  // rows of the root table, and documents without one, that were looked at
	Missing   int64  `json:"missing"`   // should be there
	Extra     int64  `json:"extra"`     // should not
	Different int64  `json:"different"` //
	Repaired  int64  `json:"repaired"`  // of those
	// WithoutDocument counts those of Compared that rightly have no document, such as rows that where leaves out.
	WithoutDocument int64 `json:"without_document,omitempty"`
	// Unsettled counts documents that changed each time they were compared.
	Unsettled int64 `json:"unsettled"`
	// UnsettledIDs are the first of these, in a comparison with a query.
	UnsettledIDs []string `json:"unsettled_ids,omitempty"`
	// Unconfirmed counts documents that differed from a query once, and were too many to compare again.
	Unconfirmed int64 `json:"unconfirmed,omitempty"`
	// Expired counts documents that are composed again when they are read. They were not compared.
	Expired int64 `json:"expired"`
	// Uncomposable counts documents that are dead letters, because the definition yields an error for them.
	Uncomposable int64 `json:"uncomposable"`
	// DeadLetters counts the dead letters of the sink's projector. Run does not set it; the daemon does.
	DeadLetters int64 `json:"dead_letters,omitempty"`
	// Reason is the error of the first document that cannot be composed. If all can, it is that of the first dead letter.
	Reason string `json:"reason,omitempty"`
	// Differences are the first missing, extra or different documents that were found, ordered by id.
	Differences []Difference `json:"differences"`
}

// Left returns how many documents are wrong and were not repaired.
func (s *SinkResult) Left() int64 { return s.Missing + s.Extra + s.Different - s.Repaired }

// Kind is what is wrong with a document.
type Kind string

// The kinds of differences.
const (
	Missing   Kind = "missing"
	Extra     Kind = "extra"
	Different Kind = "different"
)

// Difference is a document that is wrong.
type Difference struct {
	ID       string  `json:"id"`
	Kind     Kind    `json:"kind"`
	Fields   []Field `json:"fields,omitempty"` // the first that differ, of a document of kind different
	Note     string  `json:"note,omitempty"`   // what is there, when it is no document
	Repaired bool    `json:"repaired"`
}

// Field is a field with a wrong value.
type Field = jsonscan.Field

// Progress is the progress of a comparison.
type Progress struct {
	Phase Phase `json:"phase"`
	Done  int64 `json:"done"`  // rows copied, or documents looked at, in the phase
	Total int64 `json:"total"` // about how many there are; 0 when it is not known
	// Suspects is how many documents were wrong when they were last compared.
	Suspects int64 `json:"suspects"`
}

// Phase is what a comparison is doing.
type Phase string

// The phases, in order. Copying and waiting come again before documents are looked at again.
const (
	Copying   Phase = "copying"   // rows from the source
	Waiting   Phase = "waiting"   // for the projectors
	Comparing Phase = "comparing" // documents; before all other phases also indexes
	Listing   Phase = "listing"   // what the sinks hold
	Settling  Phase = "settling"  // looking again at documents that differed
	Repairing Phase = "repairing"
)
