package views

import (
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/row"
)

// instance is one row of one object, while a document is composed.
type instance struct {
	object   *object
	values   []row.Value // by slot of the object
	joined   []joined    // by join of the object; nil until one is needed
	computed []ref.Val   // by expression field of the object; nil until one is needed
	composer *Composer
}

// joined is the rows of one join of one instance.
type joined struct {
	all     []instance // that the join's where lets through, in order; only the first ones if reduced is set
	reduced *reduced
	done    bool
}

// isEmpty reports whether no row matches the join.
func (r *joined) isEmpty() bool { return len(r.all) == 0 && (r.reduced == nil || r.reduced.rows == 0) }

// shown returns the rows that are part of the document.
func (r *joined) shown(j *join) []instance {
	switch {
	case !j.many && len(r.all) > 1:
		return r.all[:1]
	case j.limit > 0 && len(r.all) > j.limit:
		return r.all[:j.limit]
	}
	return r.all
}

// rows returns the rows of a join, which the first call reads from the mirror.
func (in *instance) rows(j *join) (*joined, error) {
	if in.joined == nil {
		in.joined = in.composer.newJoined(len(in.object.joins))
	}
	r := &in.joined[j.index]
	if r.done {
		return r, nil
	}
	found, err := in.composer.gather(in, j)
	if err != nil {
		return nil, in.composer.fail(err)
	}
	r.all, r.reduced, r.done = found.all, found.reduced, true
	return r, nil
}

// fail records the first error from reading rows, because an expression that reads them would hide it. It returns err.
func (c *Composer) fail(err error) error {
	if c.failure == nil {
		c.failure = err
	}
	return err
}

// appendObject appends the instance as a JSON object.
func (in *instance) appendObject(dst []byte) ([]byte, error) {
	var err error
	empty := true
	for _, f := range in.object.fields {
		if f.prefix == nil {
			continue
		}
		empty = false
		dst = append(dst, f.prefix...)
		if dst, err = in.appendField(dst, f); err != nil {
			return dst, err
		}
	}
	if empty {
		dst = append(dst, '{')
	}
	return append(dst, '}'), nil
}

// appendField appends the JSON value of a field.
func (in *instance) appendField(dst []byte, f *field) ([]byte, error) {
	switch f.kind {
	case columnField:
		return appendColumn(dst, &f.typ, in.values[f.slot]), nil
	case joinField:
		return in.appendJoin(dst, f.join)
	case aggregateField:
		return in.appendAggregate(dst, f)
	case mergeField:
		return in.appendMerge(dst, f)
	}
	v, err := in.exprValue(f)
	if err != nil {
		return dst, err
	}
	return appendCEL(dst, v)
}

// appendAggregate appends the JSON value of an aggregate.
func (in *instance) appendAggregate(dst []byte, f *field) ([]byte, error) {
	if f.isList() {
		return in.appendList(dst, f)
	}
	text, ok, err := in.aggregateText(in.composer.text[:0], f.aggregate)
	if err != nil || !ok {
		return append(dst, "null"...), err
	}
	in.composer.text = text
	return row.AppendJSON(dst, &f.typ, text), nil
}

// appendColumn appends the JSON value of a column.
func appendColumn(dst []byte, t *row.Type, v row.Value) []byte {
	if v.Kind != row.Text {
		return append(dst, "null"...)
	}
	return row.AppendJSON(dst, t, v.Text)
}

// appendJoin appends the JSON value of a join.
func (in *instance) appendJoin(dst []byte, j *join) ([]byte, error) {
	r, err := in.rows(j)
	if err != nil {
		return dst, err
	}
	shown := r.shown(j)
	if j.key != nil {
		return in.appendKeyed(dst, j, shown)
	}
	if !j.many {
		if len(shown) == 0 {
			return append(dst, "null"...), nil
		}
		return shown[0].appendElement(dst, j)
	}
	dst = append(dst, '[')
	for i := range shown {
		if i > 0 {
			dst = append(dst, ',')
		}
		if dst, err = shown[i].appendElement(dst, j); err != nil {
			return dst, err
		}
		if err = in.composer.checkSize(len(dst)); err != nil {
			return dst, err
		}
	}
	return append(dst, ']'), nil
}

// appendElement appends one joined row: its one value, or an object.
func (in *instance) appendElement(dst []byte, j *join) ([]byte, error) {
	if j.value >= 0 {
		return appendColumn(dst, &in.object.slots[j.value].typ, in.values[j.value]), nil
	}
	return in.appendObject(dst)
}
