package views

import (
	"bytes"
	"math"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// gathering is the state of the join that a composer is reading.
type gathering struct {
	join    *join
	from    int // where its rows begin in the composer's instances
	spillAt int // the number of instances beyond which the rows are reduced
	scanned int // rows, including those that the join's where rejects

	take    func(*instance) error // if set, receives the rows, which the composer then does not keep
	reducer *reducer              // set by spill
}

// checkEvery is the number of rows after which a long read checks its context.
const checkEvery = 1024

// applies reports whether the join's when holds for a parent row. If it does not, the join has no rows.
func (j *join) applies(parent *instance) (bool, error) {
	if j.when == nil {
		return true, nil
	}
	return j.when.holds(parent)
}

// gather reads the rows of a join for an instance, filtered and in order. For a large join with a reduction, it keeps
// only the first rows and the results of the aggregates.
func (c *Composer) gather(in *instance, j *join) (joined, error) {
	if ok, err := j.applies(in); !ok {
		return joined{}, err
	}
	from, values, arena := len(c.instances), len(c.values), len(c.arena)
	spillAt := math.MaxInt
	if j.reduction != nil {
		if r, ok, err := c.summarized(in, j); ok || err != nil {
			return r, err
		}
		spillAt = from + j.reduction.held
	}
	c.current = gathering{join: j, from: from, spillAt: spillAt}
	err := c.readJoin(in, j)
	reducer := c.current.reducer
	if !j.unique {
		c.requestSummary(in, j, c.current.scanned)
	}
	if reducer != nil {
		c.current = gathering{}
		c.instances, c.values, c.arena = c.instances[:from], c.values[:values], c.arena[:arena]
	}
	switch {
	case err != nil:
		return joined{}, err
	case reducer != nil:
		return reducer.finish()
	}
	rows := c.instances[from:len(c.instances):len(c.instances)]
	if len(rows) > 1 && !j.ownOrder {
		slices.SortFunc(rows, func(a, b instance) int { return compareRows(a.values, b.values, j.order) })
	}
	return joined{all: rows}, nil
}

// each calls take for every row of a join that matches its filters, in any order. A row is valid only during the call.
func (c *Composer) each(in *instance, j *join, take func(*instance) error) error {
	if ok, err := j.applies(in); !ok {
		return err
	}
	c.current = gathering{join: j, take: take}
	err := c.readJoin(in, j)
	c.current = gathering{}
	return err
}

// readJoin passes the rows that a join has for an instance to onRow, each once.
func (c *Composer) readJoin(in *instance, j *join) error {
	if j.target.tree != nil {
		return c.readAncestors(j, in.values)
	}
	if j.link != nil {
		return c.readThrough(j, in.values)
	}
	return c.read(j.target, in.values)
}

// readThrough reads the rows of a join through a link table. A row that several links lead to is there once.
func (c *Composer) readThrough(j *join, values []row.Value) error {
	from := len(c.wanted)
	c.linkDown = &j.target.down
	err := c.read(j.link, values)
	c.linkDown = nil
	if err != nil {
		return err
	}
	wanted := c.wanted[from:]
	slices.SortFunc(wanted, bytes.Compare)
	if j.target.up.several {
		c.wanted = c.wanted[:from]
		return c.fetchDistinct(j.target, wanted)
	}
	for i, key := range wanted {
		if i > 0 && bytes.Equal(key, wanted[i-1]) {
			continue
		}
		if err := c.fetch(j.target, key); err != nil {
			return err
		}
	}
	c.wanted = c.wanted[:from]
	return nil
}

// read reads the rows of o that belong to a parent row.
func (c *Composer) read(o *object, parent []row.Value) error {
	if o.down.several {
		return c.readSeveral(c.current.join, o, parent)
	}
	var ok bool
	if c.seek, ok = o.down.appendValues(c.seek[:0], parent); !ok {
		return nil
	}
	return c.fetch(o, c.seek)
}

// fetch reads the rows of o by encoded values; each goes to onRow.
func (c *Composer) fetch(o *object, values []byte) error {
	c.reading = o
	return c.seekRows(o, values, c.visit)
}

// readAccess visits the records that an access finds. If its index includes columns, they may have only these.
func readAccess(s *mirror.Snapshot, a *access, values []byte, visit func([]byte, mirror.Record) error) error {
	switch a.kind {
	case byKey:
		return s.VisitColumns(a.index.OID, values, a.index.Include, visit)
	case byPrefix:
		return s.Scan(a.index.OID, values, visit)
	}
	return s.LookupIncluded(a.index, values, visit)
}

// onRow takes one record of the object being read.
func (c *Composer) onRow(_ []byte, rec mirror.Record) error {
	if c.onRead != nil {
		if err := c.onRead(); err != nil {
			return err
		}
	}
	if c.linkDown != nil {
		return c.onLink(rec)
	}
	g := &c.current
	if g.scanned++; g.scanned%checkEvery == 0 {
		if err := c.ctx.Err(); err != nil {
			return err
		}
	}
	where := g.join.where
	if g.take != nil || where != nil && where.usesDoc {
		in, err := c.probe(c.reading, rec, where)
		if in == nil {
			return err
		}
		if g.take != nil {
			return g.take(in)
		}
		where = nil
	}
	instances, values, arena := len(c.instances), len(c.values), len(c.arena)
	in, err := c.newInstance(c.reading, rec, false)
	if err != nil {
		return err
	}
	if where != nil {
		if ok, err := where.holds(in); !ok {
			c.instances, c.values, c.arena = c.instances[:instances], c.values[:values], c.arena[:arena]
			return err
		}
	}
	if len(c.instances) > g.spillAt {
		return c.spill()
	}
	return nil
}

// probe returns a record as an instance of the scratch composer, or nil if the filter rejects it. The filter may be nil.
func (c *Composer) probe(o *object, rec mirror.Record, filter *program) (*instance, error) {
	in, err := c.scratch().newInstance(o, rec, true)
	if err != nil || filter == nil {
		return in, err
	}
	if ok, err := filter.holds(in); !ok {
		return nil, err
	}
	return in, nil
}

// spill passes the rows that were gathered so far to a new reducer, which also takes the remaining ones.
func (c *Composer) spill() error {
	g := &c.current
	g.reducer = newReducer(c, g.join)
	g.take = g.reducer.add
	for i := g.from; i < len(c.instances); i++ {
		if err := g.take(&instance{object: g.join.target, values: c.instances[i].values, composer: c.scratch()}); err != nil {
			return err
		}
	}
	return nil
}

// onLink notes which target rows a row of a link table leads to.
func (c *Composer) onLink(rec mirror.Record) error {
	if err := c.reading.checkColumns(rec.Schema); err != nil {
		return err
	}
	j := c.current.join
	if j.throughWhere != nil {
		if link, err := c.probe(c.reading, rec, j.throughWhere); link == nil {
			return err
		}
	}
	values := len(c.values)
	c.values = c.reading.appendSlots(c.values, rec.Row, rec.Schema)
	link := c.values[values:]
	c.values = c.values[:values]
	if err := c.checkFold(c.reading, link); err != nil {
		return err
	}
	if c.linkDown.several {
		return c.wantSeveral(j.target, link)
	}
	if len(c.wanted) >= maxHeldRows && j.hasUniqueLinks() {
		return c.follow(j, link)
	}
	at := len(c.arena)
	arena, ok := c.linkDown.appendValues(c.arena, link)
	if ok {
		c.arena = arena
		c.wanted = append(c.wanted, arena[at:len(arena):len(arena)])
	}
	if c.rowBytes() > c.maxRowBytes() {
		return c.tooManyRows()
	}
	return nil
}

// hasUniqueLinks reports whether the primary key of the link table rules out two links between the same rows.
func (j *join) hasUniqueLinks() bool {
	link, down := j.link, &j.target.down
	if link.down.converts || down.converts {
		return false
	}
	for _, column := range link.schema.Key {
		slot, used := link.slotNames[link.schema.Columns[column].Name]
		if !used || !slices.Contains(link.own, slot) && !slices.Contains(down.source, slot) {
			return false
		}
	}
	return true
}

// follow reads the rows that a link leads to at once, so that a join with many unique links needs no memory for them.
func (c *Composer) follow(j *join, link []row.Value) error {
	var ok bool
	if c.linkSeek, ok = j.target.down.appendValues(c.linkSeek[:0], link); !ok {
		return nil
	}
	c.linkDown = nil
	err := c.fetch(j.target, c.linkSeek)
	c.reading, c.linkDown = j.link, &j.target.down
	return err
}
