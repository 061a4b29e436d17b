package views

import (
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
)

// appendMerge appends the JSON value of a merge.
func (in *instance) appendMerge(dst []byte, f *field) ([]byte, error) {
	m := f.merge
	if m.result == evaluated {
		v, err := in.exprValue(f)
		if err != nil {
			return dst, err
		}
		return appendCEL(dst, v)
	}
	r, err := in.rows(m.join)
	if err != nil {
		return dst, err
	}
	switch m.result {
	case wholeRow:
		won, err := m.winner(r.all)
		if err != nil {
			return dst, err
		}
		if won == nil {
			return append(dst, "null"...), nil
		}
		return won.appendObject(dst)
	case listed:
		list, err := m.set.elements(r.all)
		if err != nil {
			return dst, err
		}
		return appendValues(dst, &m.typ, list), nil
	}
	v, err := m.value(r.all)
	if err != nil {
		return dst, err
	}
	return appendColumn(dst, &m.typ, v), nil
}

// appendValues appends values of one type as a JSON list.
func appendValues(dst []byte, t *row.Type, list []row.Value) []byte {
	dst = append(dst, '[')
	for i, v := range list {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendColumn(dst, t, v)
	}
	return append(dst, ']')
}

// celType returns the type of the merge in expressions.
func (m *merge) celType() *types.Type {
	switch m.result {
	case wholeRow:
		return types.NewObjectType(m.join.target.typ)
	case listed:
		return types.NewListType(expr.ColumnType(&m.typ))
	case evaluated:
		return m.function.celType
	}
	return expr.ColumnType(&m.typ)
}

// mergeValue returns the CEL value of a merge.
func (in *instance) mergeValue(f *field) (ref.Val, error) {
	m := f.merge
	if m.result == evaluated {
		return in.exprValue(f)
	}
	r, err := in.rows(m.join)
	if err != nil {
		return nil, err
	}
	switch m.result {
	case wholeRow:
		won, err := m.winner(r.all)
		if err != nil || won == nil {
			return types.NullValue, err
		}
		return (*documentValue)(won), nil
	case listed:
		texts, err := m.set.elements(r.all)
		if err != nil {
			return nil, err
		}
		return in.composer.celList(len(texts), func(i int) (ref.Val, error) { return expr.ColumnValue(&m.typ, texts[i]) }), nil
	}
	v, err := m.value(r.all)
	if err != nil {
		return nil, err
	}
	return expr.ColumnValue(&m.typ, v)
}

// mergeLookup returns the text of a merge in a lookup; "" for null.
func (in *instance) mergeLookup(f *field) (string, error) {
	if f.merge.result == evaluated {
		v, err := in.exprValue(f)
		if err != nil {
			return "", err
		}
		return lookupCEL(v)
	}
	r, err := in.rows(f.merge.join)
	if err != nil {
		return "", err
	}
	v, err := f.merge.value(r.all)
	if err != nil || v.Kind != row.Text {
		return "", err
	}
	return lookupText(&f.merge.typ, v.Text), nil
}
