package query

import "errors"

// The errors of searches.
var (
	// ErrBadQuery is wrapped by the error of a Query with fields that the view does not have, or with operations that
	// they do not support. It is the reader's mistake, and its text is meant for the reader.
	ErrBadQuery = errors.New("bad query")
	// ErrCursorExpired is wrapped when a cursor's point in time no longer exists. The reader starts again at the first
	// page.
	ErrCursorExpired = errors.New("cursor has expired")
	// ErrNotReady is wrapped when the view has no live generation yet.
	ErrNotReady = errors.New("view is not ready: no generation is live")
	// ErrNotPrepared is wrapped if the live generation cannot answer a query under its Restriction. It was built before
	// the view had rules, or does not index a field of the conditions exactly.
	ErrNotPrepared = errors.New("the live generation was not built for this restricted search")
	// ErrUpgrading is wrapped if the live generation has a layout that this version cannot search.
	ErrUpgrading = errors.New("the view is being upgraded")
	// ErrOtherEmbedding is wrapped if the live generation does not have the embedding of Query.Nearest.
	ErrOtherEmbedding = errors.New("the live generation has vectors of another embedding")
)

// The errors of reads by id and by lookup.
var (
	// ErrNotFound means that a document does not exist.
	ErrNotFound = errors.New("no such document")
	// ErrUnavailable means that the view cannot be read now: no generation is live yet, or the sink has lost data.
	ErrUnavailable = errors.New("the cache of the view is being built")
	// ErrNoLookup means that the live generation has no such lookup: the view does not declare it, or is being rebuilt
	// with it.
	ErrNoLookup = errors.New("no such lookup")
)
