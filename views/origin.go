package views

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// Origin is one row that a document was composed from.
type Origin struct {
	Table *row.Schema
	// Key has the texts of the row's primary key.
	Key []string
	// Values is a JSON object of the columns that the view uses.
	Values json.RawMessage
	// Fields has the places in the document that the row contributes to, such as "items[0].qty" and "item_count". An
	// expression is attributed to the row of the object that declares it.
	Fields []string
}

// Origins composes a document as Compose does, and returns up to limit of the rows that it has read, parents first. It
// also returns the rows if the view's where excludes the document, or if an expression fails.
func (c *Composer) Origins(s *mirror.Snapshot, rootKey []byte, limit int) (Document, []Origin, error) {
	c.begin(s)
	defer c.end()
	defer func(scans bool) { c.scans = scans }(c.scans)
	c.scans = true
	doc := c.newDocument(rootKey)
	rec, found, err := c.view.roots.get(s, rootKey)
	if err != nil || !found {
		return doc, nil, err
	}
	defer c.leave(c.view)
	c.enter(rootKey)
	in, err := c.newInstance(c.view.root, rec, true)
	if err != nil {
		return doc, nil, err
	}
	kept, composing := c.document(in, &doc)
	if !kept {
		doc.Body = nil
	}
	w := &originWalk{snapshot: s, limit: limit}
	if err := w.visit(in, "", kept, nil); err != nil && !errors.Is(err, errEnoughOrigins) {
		return doc, nil, err
	}
	return doc, w.found, composing
}

// originWalk collects the rows of a composed document.
type originWalk struct {
	snapshot *mirror.Snapshot
	limit    int
	found    []Origin
}

// errEnoughOrigins ends a walk that has reached its limit.
var errEnoughOrigins = errors.New("enough origins")

// feed is a place in the document that is computed from a joined row.
type feed struct {
	place     string
	aggregate *aggregate // or nil
	path      []*join    // from the row to the rows that have the aggregate's input
}

func (w *originWalk) add(origin Origin) error {
	if len(w.found) >= w.limit {
		return errEnoughOrigins
	}
	w.found = append(w.found, origin)
	return nil
}

// visit adds a row and those joined to it. shown reports whether the row is an object of the document, at path. feeds
// has the fields of its ancestors that are computed from it.
func (w *originWalk) visit(in *instance, path string, shown bool, feeds []feed) error {
	if in.object.group == nil { // the root of a group is not a row
		if err := w.add(in.origin(path, shown, feeds)); err != nil {
			return err
		}
	}
	for i := range in.joined {
		if !in.joined[i].done {
			continue
		}
		j := in.object.joins[i]
		if err := w.join(in, j, joinPath(path, j.name), shown && !j.hidden, in.feedsOf(j, path, shown, feeds)); err != nil {
			return err
		}
	}
	return nil
}

// origin describes the row of an instance.
func (in *instance) origin(path string, shown bool, feeds []feed) Origin {
	o := in.object
	origin := Origin{Table: o.schema, Values: o.valuesJSON(in.values)}
	for _, column := range o.schema.Key { // rows are found or ordered by their key, so it has slots
		origin.Key = append(origin.Key, string(in.values[o.slotNames[o.schema.Columns[column].Name]].Text))
	}
	for _, f := range feeds {
		if f.place != "" {
			origin.Fields = append(origin.Fields, f.place)
		}
	}
	for _, f := range o.fields {
		if shown && f.prefix != nil && (f.kind == columnField || f.kind == exprField) {
			origin.Fields = append(origin.Fields, joinPath(path, f.name))
		}
	}
	return origin
}

// feedsOf returns what is computed from the rows of a join of the instance. above is what is computed from the instance.
// Aggregates that the document does not show have no place.
func (in *instance) feedsOf(j *join, path string, shown bool, above []feed) (feeds []feed) {
	for _, f := range above {
		switch {
		case len(f.path) > 0 && f.path[0] == j:
			feeds = append(feeds, feed{f.place, f.aggregate, f.path[1:]})
		case len(f.path) == 0 && f.aggregate != nil && f.aggregate.computed != nil && f.aggregate.computed.source() == j:
			feeds = append(feeds, f.aggregate.computed.feed(f.place))
		}
	}
	for _, f := range in.object.fields {
		if f.source() != j {
			continue
		}
		place := ""
		if shown && f.prefix != nil {
			place = joinPath(path, f.name)
		}
		feeds = append(feeds, f.feed(place))
	}
	return feeds
}

// source returns the join that an aggregate or a merge is of, and nil for any other field.
func (f *field) source() *join {
	switch f.kind {
	case aggregateField:
		return f.aggregate.join
	case mergeField:
		return f.merge.join
	}
	return nil
}

// feed returns the feed of an aggregate or a merge.
func (f *field) feed(place string) feed {
	if f.kind == aggregateField {
		return feed{place, f.aggregate, f.aggregate.path}
	}
	return feed{place: place}
}

// join adds the rows of one join of an instance, which the composer has read. The join is at path in the document, if
// it is shown. The rows that a reduction has not kept are read again.
func (w *originWalk) join(in *instance, j *join, path string, shown bool, feeds []feed) error {
	if ok, err := j.applies(in); !ok {
		return unlessOfDocument(err)
	}
	if err := w.links(in, j); err != nil {
		return err
	}
	rows := &in.joined[j.index]
	others := feeds // of the rows after the first
	if !j.many {
		others = slices.DeleteFunc(slices.Clone(feeds), func(f feed) bool { return f.aggregate != nil && f.aggregate.copiesInputs() })
	}
	for i := range rows.all {
		at, feeds := path, feeds
		if i > 0 {
			feeds = others
		}
		if j.many && j.key == nil {
			at = fmt.Sprintf("%s[%d]", at, i)
		}
		visible := shown && i < len(rows.shown(j))
		whole := j.value >= 0 || j.key != nil // the row has no place of its own
		if visible && whole {
			feeds = append(slices.Clone(feeds), feed{place: at})
		}
		if err := w.joinedRow(&rows.all[i], j, at, visible && !whole, feeds); err != nil {
			return err
		}
	}
	if rows.reduced == nil {
		return nil
	}
	return in.composer.each(in, j, func(other *instance) error {
		if n := len(rows.all); n > 0 && compareRows(other.values, rows.all[n-1].values, j.order) <= 0 {
			return nil
		}
		return w.joinedRow(other, j, path, false, others)
	})
}

// joinedRow adds a row of a join. It first reads the joins of the row that the composer has read without keeping them.
func (w *originWalk) joinedRow(in *instance, j *join, path string, shown bool, feeds []feed) error {
	if j.where != nil && j.where.usesDoc {
		if _, err := j.where.holds(in); unlessOfDocument(err) != nil {
			return err
		}
	}
	for _, f := range feeds {
		var err error
		if len(f.path) > 0 {
			_, err = in.rows(f.path[0])
		} else if f.aggregate != nil {
			_, err = f.aggregate.input(in)
		}
		if unlessOfDocument(err) != nil {
			return err
		}
	}
	return w.visit(in, path, shown, feeds)
}

// unlessOfDocument returns nil for an error that concerns only the document. Origins returns the rows in spite of it.
func unlessOfDocument(err error) error {
	if errors.Is(err, ErrEvaluate) || errors.Is(err, ErrTooLarge) {
		return nil
	}
	return err
}

// links adds the rows of a join's link table. It reads them again, because the composer does not keep them.
func (w *originWalk) links(in *instance, j *join) error {
	if j.link == nil {
		return nil
	}
	visit := func(key []byte, rec mirror.Record) error {
		if j.throughWhere != nil {
			if link, err := in.composer.probe(j.link, rec, j.throughWhere); link == nil {
				return unlessOfDocument(err)
			}
		}
		origin := Origin{Table: j.link.schema, Values: j.link.valuesJSON(j.link.appendSlots(nil, rec.Row, rec.Schema))}
		for _, part := range row.SplitKey(key) {
			origin.Key = append(origin.Key, string(part))
		}
		return w.add(origin)
	}
	return eachSought(j.link, in.values, func(sought []byte) error { return readAccess(w.snapshot, &j.link.down, sought, visit) })
}

// valuesJSON returns the values of the object's slots as a JSON object.
func (o *object) valuesJSON(values []row.Value) []byte {
	text := []byte{'{'}
	for i := range o.slots {
		if i > 0 {
			text = append(text, ',')
		}
		text = append(row.AppendJSONString(text, []byte(o.slots[i].name)), ':')
		text = appendColumn(text, &o.slots[i].typ, values[i])
	}
	return append(text, '}')
}
