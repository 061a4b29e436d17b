package views

import (
	"slices"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

// celList returns a CEL list. If an element has no CEL value, such as an infinite time, the list has only its size.
func (c *Composer) celList(size int, element func(i int) (ref.Val, error)) ref.Val {
	list := make([]ref.Val, size)
	for i := range list {
		var err error
		if list[i], err = element(i); err != nil {
			failed := slices.Repeat([]ref.Val{types.WrapErr(err)}, size)
			return &unreadableList{types.NewRefValList(types.DefaultTypeAdapter, failed), c, elementError{err}}
		}
	}
	return types.NewRefValList(types.DefaultTypeAdapter, list)
}

// elementError is the failure of an expression that has read an unreadableList.
type elementError struct{ error }

// unreadableList fails each expression that reads its elements. It notes the failure in the composer, because operators
// such as "in" ignore the errors of elements.
type unreadableList struct {
	traits.Lister
	composer *Composer
	err      elementError
}

func (l *unreadableList) fail() ref.Val { return types.WrapErr(l.composer.fail(l.err)) }

// Add implements traits.Lister.
func (l *unreadableList) Add(ref.Val) ref.Val { return l.fail() }

// Contains implements traits.Lister.
func (l *unreadableList) Contains(ref.Val) ref.Val { return l.fail() }

// Equal implements traits.Lister.
func (l *unreadableList) Equal(ref.Val) ref.Val { return l.fail() }

// Get implements traits.Lister.
func (l *unreadableList) Get(ref.Val) ref.Val { return l.fail() }

// Iterator implements traits.Lister.
func (l *unreadableList) Iterator() traits.Iterator {
	l.fail()
	return l.Lister.Iterator()
}
