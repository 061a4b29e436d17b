package sink

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/views"
)

// ErrNoGeneration is returned by Store.Open for a number that the store does not hold.
var ErrNoGeneration = errors.New("no such generation")

// ErrLost in the chain of an error of a Generation means that the sink no longer has what was written to it: it was
// emptied, or was restored from an older copy. The runner opens its store again. It continues from the checkpoint that
// it finds there, or builds a new generation.
var ErrLost = errors.New("the sink lost documents")

// ErrLive is the error of Store.Retire for the live generation. A runner only gets it from a sink that has gone back.
var ErrLive = Fatalf("promote another generation first", "the generation is live: %w", ErrLost)

// ErrNameTaken in the chain of an error means that another program has an index, a table or a key with a name that the
// view needs.
var ErrNameTaken = errors.New("the name is taken")

// Info describes a generation: one complete copy of a view's documents in a sink.
type Info struct {
	// Number is the generation's number, from 1. The runner chooses the next one, and never uses a number twice.
	Number int `json:"number"`
	// Hash is views.View.Hash of the definition that the documents were composed by.
	Hash string `json:"hash"`
	// Definition is the text of that definition (views.View.Source). If the view has another one now, the generation is
	// followed, or rolled back to, by this text. It is empty in generations that an older version made.
	Definition string `json:"definition,omitempty"`
	// Binding is views.View.Binding of the view that the documents were composed by. If it differs, the documents have
	// rows of another table or values of another column. It is empty in generations that an older version made.
	Binding string `json:"binding,omitempty"`
	// Live reports whether readers are sent to this generation. At most one generation of a store is live. Create
	// ignores it.
	Live bool `json:"live"`
	// Epoch is the source's epoch (system identifier and timeline) when the generation was created.
	Epoch string `json:"epoch"`
	// Deployment is the name of the deployment that made it. It is empty in generations that an older version made.
	Deployment string `json:"deployment,omitempty"`
	// Behavior is the constant Behavior of the version that created the generation, or that last found it current.
	Behavior int `json:"behavior,omitempty"`
	// Created is when Create was called.
	Created time.Time `json:"created"`
}

// Behavior numbers the rules by which definitions become hashes, documents and layouts. Increase it when one of these
// changes. Each generation with a lower number is then examined once, and is rebuilt if it is outdated.
const Behavior = 1

// IsEarlier reports whether an earlier version has built the generation, and it is not known to be current.
func (i Info) IsEarlier() bool { return i.Number != 0 && i.Behavior < Behavior }

// Checkpoint is the position up to which a generation has all changes. It is stored in the sink, beside the documents.
// So a restored backup of the sink has the checkpoint that belongs to its documents.
//
// It covers only what was applied or parked. It may be behind that, but never ahead. A sink stores and returns all
// fields without interpreting them, for example as JSON. No field is omitted if it is empty, because Elasticsearch merges
// a checkpoint into the one before.
type Checkpoint struct {
	// Offset is the position to continue from. Every event up to it was applied or parked. Documents may already show
	// events up to Round.
	Offset event.Offset `json:"offset"`
	// Round is the end of the round in which the checkpoint was saved. It is greater than Offset if the round was not
	// finished. Then documents show a state between Offset and Round, and the watermark cannot move before a round has
	// reached Round.
	Round event.Offset `json:"round"`
	// LSN is the watermark: documents show at least every transaction that committed before it.
	LSN       pglogrepl.LSN `json:"lsn"`
	JournalID string        `json:"journal_id"` // the journal that the offsets belong to
	// Served reports whether readers have seen the generation. A generation that is newer than the live one is half
	// built if Served is false. Otherwise a rollback has replaced it, and it is kept.
	Served bool      `json:"served"`
	Time   time.Time `json:"time"` // when it was saved
	// Stale has the tenants that the checkpoint does not cover; nil if it covers all.
	Stale *Stale `json:"stale"`
	// Repaired is the offset at which a repair has last continued the generation, or 0. Older versions ignore it.
	Repaired event.Offset `json:"repaired"`
}

// Store stores the generations of one view in one sink. Its methods may be called concurrently.
//
// Class determines the class of an error. Errors that are not wrapped otherwise are transient.
type Store interface {
	// Generations returns all generations, live or not, whole or half built, in ascending order of Number.
	Generations(ctx context.Context) ([]Info, error)
	// Create makes an empty generation that no reader sees. It replaces what a Create of the same number left after a
	// crash.
	Create(ctx context.Context, info Info) (Generation, error)
	// Open returns an existing generation, or ErrNoGeneration.
	Open(ctx context.Context, number int) (Generation, error)
	// HasLayout reports whether a generation has the columns, words and lookups of one that Create would make.
	HasLayout(ctx context.Context, number int) (bool, error)
	// Promote sends readers to the generation, and away from every other one, in one atomic step. Promoting the live
	// generation changes nothing.
	Promote(ctx context.Context, number int) error
	// Retire removes a generation with its documents and checkpoint. It returns ErrLive for the live one, and nil if
	// the generation does not exist.
	Retire(ctx context.Context, number int) error
	// Drop removes every generation, the live one included. A view that the sink does not hold is no error.
	Drop(ctx context.Context) error
	// PeekCheckpoint returns the checkpoint of a generation without writing, or false if none was saved.
	PeekCheckpoint(ctx context.Context, number int) (Checkpoint, bool, error)

	// Fits reports whether this store and that of an earlier definition create generations with the same mapping.
	Fits(earlier Store) bool
	// Relabel replaces Hash, Binding, Definition, Epoch and Behavior of the live generation in one step. It is called on
	// the store of the new definition, and may be repeated. A Generation that is open stays valid.
	Relabel(ctx context.Context, earlier Store, info Info) error

	// UseTerm sets the term with which changes are made. It applies to this store, the stores of the view's other
	// definitions, and the generations that they open or create afterwards. It does no I/O. A store without a term,
	// as that of a command, ignores the sink's term.
	UseTerm(term uint64)
	// Fence stores that term in the sink, which keeps it even when the view is dropped. After Fence has returned nil,
	// the sink refuses every change of the view with a lower term, with a *TermError. Fence may be repeated.
	Fence(ctx context.Context) error
	// Leave is called when this process stops writing the view. Its reads then accept what another process writes.
	Leave()

	// Pushbacks returns how often the sink has reported that it has no room.
	Pushbacks() uint64
}

// Generation is one complete copy of a view's documents, written by one runner at a time. Its methods may be called
// concurrently, except that calls of SaveCheckpoint never overlap. If several concurrent Writes have the same document,
// they have the same version and body of it, or one of them deletes it with a lower version.
type Generation interface {
	// Write puts each document whose Body is not nil, and deletes each whose Body is nil, with its lookups. If the sink
	// has a newer version of a document, Write leaves that and reports success. It returns a Failure for each document
	// that was refused; all others were applied. An error concerns the whole call: it is unknown which documents were
	// applied, and the call may be repeated. Write must not use the documents after it has returned.
	Write(ctx context.Context, version event.Offset, docs []views.Document) ([]Failure, error)
	// Checkpoint returns the checkpoint saved last. It reports false if none was saved, or if the documents may be older.
	// It returns ErrLost if the sink lacks a write that it has acknowledged; see Session.
	Checkpoint(ctx context.Context) (Checkpoint, bool, error)
	// SaveCheckpoint stores a checkpoint as durably as the documents of every Write that returned before the call.
	SaveCheckpoint(ctx context.Context, cp Checkpoint) error
	// IDs visits the id of every document that was written before IDs was called and not deleted, in any order. Documents
	// written or deleted meanwhile may or may not be visited, and a document may be visited twice. visit may call Write.
	// An error of visit ends the visit and is returned.
	IDs(ctx context.Context, visit func(id string) error) error
	// Documents reads the documents with these ids, in their order, whether readers see the generation or not.
	Documents(ctx context.Context, ids []string) ([]Held, error)
	// Count returns the number of documents, or false if it is unknown.
	Count(ctx context.Context) (int64, bool, error)
}

// PrefixLister is implemented by a Generation that can list the ids with a prefix more cheaply than all ids.
type PrefixLister interface {
	// IDsWithPrefix is like Generation.IDs, for the ids that begin with prefix.
	IDsWithPrefix(ctx context.Context, prefix string, visit func(id string) error) error
}

// Overwriter is implemented by a Generation whose sink raises a document's version when another program changes or
// deletes it. The version is then higher than the one that was written. Write could not replace the document until the
// next event supplies a newer version.
type Overwriter interface {
	// Overwrite is like Write, but also replaces what the sink holds in a version up to last. The document then has
	// that version, or a higher one up to last.
	Overwrite(ctx context.Context, version, last event.Offset, docs []views.Document) ([]Failure, error)
}

// Withdrawer is implemented by a Generation that distinguishes a withdrawn document from a deleted one.
type Withdrawer interface {
	// Withdraw is like Write for deletions, but their documents exist and are dead letters.
	Withdraw(ctx context.Context, version event.Offset, deletions []views.Document) ([]Failure, error)
}

// Preparer may be implemented by a Store that can do a part of a promotion in advance. A generation that was prepared
// need not be promoted.
type Preparer interface {
	Prepare(ctx context.Context, number int) error
}

// Held is what a sink has under one id.
type Held struct {
	Body []byte // JSON, or whatever the sink has; nil if it has nothing
	// Lookups has the stored value of each of LookupNames, if there is a Body.
	Lookups, LookupNames []string
	// Expired reports that there is no document, and that the sink may have removed it because of its time to live.
	Expired bool
}

// Failure is one document that a Write could not apply. Class(Err) decides what follows. A transient failure is
// repeated until it succeeds. A permanent one is tried Config.MaxAttempts times, and then the document is parked. A
// fatal one stops the runner.
type Failure struct {
	Index int // into the documents given to Write
	Err   error
}
