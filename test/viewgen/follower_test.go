package viewgen_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/viewgen"
	"github.com/lanternist/lanternist/views"
)

// follower checks one view, and keeps copies of its documents as a projector does.
type follower struct {
	view      *views.View
	generated *viewgen.View
	composer  *views.Composer
	counts    map[string]int

	results []documents             // of the query: at the start, and after each transaction
	reads   map[string]*views.Reads // of the last result's documents
	copy    documents               // updated through Affected
	byRow   documents               // updated through Rows
}

// composeInto composes documents, and stores or deletes them.
func (f *follower) composeInto(d documents, s *mirror.Snapshot, keys [][]byte) error {
	defer f.composer.Reset()
	for _, key := range keys {
		doc, err := f.composer.Compose(s, key)
		if err != nil {
			return fmt.Errorf("compose: %w", err)
		}
		if err := d.put(doc.ID, doc.Body); err != nil {
			return err
		}
	}
	return nil
}

// composeAll composes all documents while it visits their keys, as the first fill of a sink does.
func (f *follower) composeAll(s *mirror.Snapshot) (documents, error) {
	defer f.composer.Reset()
	all := documents{}
	err := f.view.Keys(s, func(key []byte, rec mirror.Record) error {
		if exists, err := f.view.Exists(s, key); err != nil || !exists {
			return cmp.Or(err, fmt.Errorf("a visited key does not exist\n%q", key))
		}
		doc, err := f.composer.ComposeRow(s, key, rec)
		if err != nil {
			return fmt.Errorf("compose: %w", err)
		}
		if _, repeated := all[doc.ID]; repeated {
			return fmt.Errorf("a key is visited twice\n%q", key)
		}
		return all.put(doc.ID, doc.Body)
	})
	return all, err
}

// composeIDs composes the documents with the ids of others.
func (f *follower) composeIDs(others documents, compose func(key []byte) (views.Document, error)) (documents, error) {
	all := documents{}
	for _, id := range slices.Sorted(maps.Keys(others)) {
		key, err := f.view.Key(id)
		if err != nil {
			return nil, err
		}
		doc, err := compose(key)
		if err != nil {
			return nil, err
		}
		if err := all.put(doc.ID, doc.Body); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// compare compares the composed documents with the result of the query after a transaction.
func (f *follower) compare(s *mirror.Snapshot, events []*event.Event, want documents) error {
	got, err := f.composeAll(s)
	if err != nil {
		return err
	}
	if err := got.compare("a composed document", want); err != nil {
		return err
	}
	f.counts["checked: documents"] += len(want)
	for _, id := range slices.Sorted(maps.Keys(f.reads)) {
		if f.results[len(f.results)-1][id] == want[id] {
			continue
		}
		f.counts["checked: changed documents"]++
		if !slices.ContainsFunc(events, f.reads[id].Touched) {
			return fmt.Errorf("a document has changed, but no event touches its reads\ndocument %q", id)
		}
	}
	if len(f.results) < len(f.view.Fields()) {
		if err := f.compareReduced(s, f.view.Fields()[len(f.results)].Name, want); err != nil {
			return err
		}
	}
	f.results = append(f.results, want)
	return f.noteReads(s, want)
}

// compareReduced composes one field without the others, as claims are.
func (f *follower) compareReduced(s *mirror.Snapshot, field string, want documents) error {
	reduced := f.view.Reduced([]string{field})
	if reduced != f.view {
		f.counts["checked: reduced views"]++
	}
	got, err := (&follower{view: reduced, composer: reduced.Composer()}).composeAll(s)
	if err != nil {
		return err
	}
	only := func(all documents) documents {
		values := documents{}
		for id, body := range all {
			var fields map[string]json.RawMessage
			err = cmp.Or(err, json.Unmarshal([]byte(body), &fields))
			values[id] = "=" + string(fields[field])
		}
		return values
	}
	return cmp.Or(only(got).compare("the field "+field+" of the reduced view", only(want)), err)
}

// noteReads composes each document by its id, and records its reads, as the history of a document does.
func (f *follower) noteReads(s *mirror.Snapshot, want documents) error {
	f.reads = map[string]*views.Reads{}
	c := f.view.Composer()
	c.IgnoreSummaries()
	got, err := f.composeIDs(want, func(key []byte) (views.Document, error) {
		reads := f.view.Reads()
		f.reads[f.view.ID(key)] = reads
		c.Note(reads)
		return c.Compose(s, key)
	})
	if err != nil {
		return fmt.Errorf("compose by id: %w", err)
	}
	return got.compare("a document that was read by id", want)
}

// follow updates the copies for some events, and compares them with the result of the query.
func (f *follower) follow(s *mirror.Snapshot, events []*event.Event, want documents) error {
	if f.copy == nil {
		f.copy, f.byRow = maps.Clone(want), maps.Clone(want)
	}
	if err := f.followAffected(s, events); err != nil {
		return err
	}
	if err := f.copy.compare("the copy that Affected keeps", want); err != nil || !f.view.ByRow() {
		return err
	}
	if err := f.followRows(events, want); err != nil {
		return err
	}
	return f.byRow.compare("the copy that Rows keeps", want)
}

func (f *follower) followAffected(s *mirror.Snapshot, events []*event.Event) error {
	var keys [][]byte
	emitted, followed := map[string]bool{}, map[string]bool{}
	first := func(seen map[string]bool, b []byte) bool {
		known := seen[string(b)]
		seen[string(b)] = true
		return !known
	}
	for _, ev := range events {
		all, err := f.view.Affected(s, ev, func(join []byte) bool { return first(followed, join) }, func(key []byte) error {
			if first(emitted, key) {
				keys = append(keys, bytes.Clone(key))
			}
			return nil
		})
		switch {
		case err != nil:
			return fmt.Errorf("find the affected documents: %w", err)
		case all && ev.Op != event.Truncate:
			return fmt.Errorf("a change of one row affects all documents\n%c of %s", ev.Op, ev.Schema.QualifiedName())
		case all && !f.view.UsedByAll(ev.Schema.OID):
			f.counts["checked: truncations of some branches"]++
			if keys, err = f.appendBranches(keys, s, ev.Schema.OID); err != nil {
				return err
			}
		case all:
			f.copy, err = f.composeAll(s)
			return err
		}
	}
	return f.composeInto(f.copy, s, keys)
}

// appendBranches appends the keys of the branches that use a truncated table, and those of the copy's documents whose
// root is gone. The other branches of the union keep their documents.
func (f *follower) appendBranches(keys [][]byte, s *mirror.Snapshot, oid uint32) ([][]byte, error) {
	for id := range f.copy {
		key, err := f.view.Key(id)
		if err != nil {
			return nil, err
		}
		exists, err := f.view.Exists(s, key)
		if err != nil {
			return nil, err
		}
		if !exists && f.view.IsRoot(oid) {
			keys = append(keys, key)
		}
	}
	err := f.view.KeysUsing(s, oid, func(key []byte, _ mirror.Record) error {
		keys = append(keys, bytes.Clone(key))
		return nil
	})
	return keys, err
}

func (f *follower) followRows(events []*event.Event, want documents) error {
	defer f.composer.Reset()
	for _, ev := range events {
		told, err := f.view.Rows(ev, func(key []byte, after row.Row) error {
			doc, err := f.composer.ComposeRow(nil, key, mirror.Record{Schema: ev.Schema, Row: after})
			if err != nil {
				return err
			}
			f.counts["checked: documents of events alone"]++
			return f.byRow.put(doc.ID, doc.Body)
		})
		if err != nil {
			return fmt.Errorf("compose from an event: %w", err)
		}
		if !told {
			f.byRow = maps.Clone(want)
			break
		}
	}
	return nil
}
