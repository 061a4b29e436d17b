package views

import (
	"cmp"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/internal/row"
)

// A many join with key and value is a list of objects with these two fields. Expressions and aggregates see that list.
// Only the document has one object in its place.

// keyedJoin checks a join that has a key. If key or value names a column, it adds a field for that column.
func (p *parser) keyedJoin(what string, key *yaml.Node, j *joinDef) {
	switch {
	case !j.many || j.ancestors:
		p.fail(key, "%s has key, which only a many join takes", what)
	case j.value.text == "":
		p.fail(key, "%s has key, but no value; name the column or the field that each key stands for", what)
	case j.key.text != "":
		j.member, j.value = j.value, word{}
		for _, name := range []word{j.key, j.member} {
			if !slices.ContainsFunc(j.fields, func(f *fieldDef) bool { return f.name.text == name.text }) {
				j.fields = append(j.fields, &fieldDef{name: name, column: name})
			}
		}
	}
}

// keyedFields finds the fields of the key and the value, after the fields of a join are compiled.
func (c *compiler) keyedFields(j *join, d *joinDef) {
	members := c.env.members[j.target]
	j.key, j.member = members[d.key.text], members[d.member.text]
	if j.key.isBroken() {
		return
	}
	if t, many := j.key.valueType(); t == nil || many || t.Class == row.Array {
		c.failf(d.key.line, "key %q is not one value; name a column, or a field such as {one: TABLE, on: …, value: COLUMN}", d.key.text)
	}
}

// appendKeyed appends the rows of a join as one object. It writes each key where its first row is, and skips
// rows without a key. If several rows have a key, their values form a list.
func (in *instance) appendKeyed(dst []byte, j *join, rows []instance) ([]byte, error) {
	var keys []string
	byKey := map[string][]*instance{}
	for i := range rows {
		text, err := rows[i].appendField(nil, j.key)
		if err != nil {
			return dst, err
		}
		if key := string(jsonscan.Text(text)); key != "" && string(text) != "null" {
			if byKey[key] == nil {
				keys = append(keys, key)
			}
			byKey[key] = append(byKey[key], &rows[i])
		}
	}
	if len(keys) == 0 {
		return append(dst, "{}"...), nil
	}
	for i, key := range keys {
		dst = append(dst, fieldPrefix(key, i == 0)...)
		values, separator := byKey[key], byte('[')
		for _, one := range values {
			if len(values) > 1 {
				dst, separator = append(dst, separator), ','
			}
			var err error
			dst, err = one.appendField(dst, j.member)
			if err = cmp.Or(err, in.composer.checkSize(len(dst))); err != nil {
				return dst, err
			}
		}
		if len(values) > 1 {
			dst = append(dst, ']')
		}
	}
	return append(dst, '}'), nil
}

// isInKeyed reports whether the object is a row of a join with a key, or is below one.
func (o *object) isInKeyed() bool {
	return o.parent != nil && (o.owner().isInKeyed() || slices.ContainsFunc(o.owner().joins, func(j *join) bool { return j.target == o && j.key != nil }))
}
