package decider

import (
	"crypto/sha256"
	"fmt"
	"reflect"
	"strings"
)

// form returns the form that snapshots are stored under: the program's name for it, and a hash of the structure that S
// has as JSON. So a snapshot of a type that has changed since is not read, and the state is made again from the events.
func (d *Decider[S, C]) form() string {
	var shape strings.Builder
	describe(&shape, reflect.TypeFor[S](), map[reflect.Type]bool{})
	sum := sha256.Sum256([]byte(shape.String()))
	return fmt.Sprintf("%s %x", d.Snapshots, sum[:8])
}

// describe writes what determines the JSON of a type: the names and types of its fields, and of theirs.
func describe(to *strings.Builder, t reflect.Type, within map[reflect.Type]bool) {
	to.WriteString(t.String())
	if within[t] {
		return
	}
	within[t] = true
	defer delete(within, t)
	switch t.Kind() {
	case reflect.Map:
		describe(to, t.Key(), within)
		describe(to, t.Elem(), within)
	case reflect.Pointer, reflect.Slice, reflect.Array:
		describe(to, t.Elem(), within)
	case reflect.Struct:
		for f := range t.Fields() {
			fmt.Fprintf(to, "{%s %q ", f.Name, f.Tag.Get("json"))
			describe(to, f.Type, within)
			to.WriteByte('}')
		}
	}
}
