package contracts

import (
	"errors"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
)

// Check reports what is wrong with contracts that could be loaded, each problem with data that shows it. It finds
// versions that break the type's compatibility, declared casts that fail or break the schema, and examples that break
// it. Its error is Problems. It also returns a Reading for each pair of versions that must read each other.
func (r *Registry) Check() ([]*Reading, error) {
	l := &diag.List{}
	var readings []*Reading
	for _, t := range r.Types() {
		readings = append(readings, t.check(l)...)
	}
	return readings, errorOf(*l)
}

// Pairs returns the writer and reader of each pair of versions that must read each other, according to the type's
// compatibility.
func (t *Type) Pairs() [][2]int {
	var pairs [][2]int
	for newer := 2; newer <= len(t.Versions); newer++ {
		oldest := newer - 1
		if t.Compatibility.transitive() {
			oldest = 1
		}
		for older := oldest; older < newer; older++ {
			if t.Compatibility.backward() {
				pairs = append(pairs, [2]int{older, newer})
			}
			if t.Compatibility.forward() {
				pairs = append(pairs, [2]int{newer, older})
			}
		}
	}
	return pairs
}

func (t *Type) check(l *diag.List) (readings []*Reading) {
	for _, v := range t.Versions {
		for i, example := range v.schema.Examples {
			if err := v.accepts(example); err != nil {
				why := err.Error()
				if b, ok := errors.AsType[*breach](err); ok {
					why = b.brief
				}
				l.Addf(v.file, lineOf(v.lines, fmt.Sprintf("/examples/%d", i)), "the example does not match its schema: %s", why)
			}
		}
	}
	found := map[edge]bool{}
	for _, pair := range t.Pairs() {
		reading := t.Read(pair[0], pair[1])
		readings = append(readings, reading)
		if reading.Reads {
			continue
		}
		found[edge{pair[0], pair[1]}] = true
		newer := t.Versions[max(pair[0], pair[1])-1]
		l.Addf(newer.file, newer.lineOfMember(reading.at), "%v; compatibility is %s: keep the members that are read, or declare a cast {from: %d, to: %d} in %s",
			reading, t.Compatibility, pair[0], pair[1], settingsFile)
	}
	for between, s := range t.casts {
		if found[between] {
			continue
		}
		if reading := t.Read(between.from, between.to); !reading.Reads {
			l.Addf(s.file, s.line, "the cast does not work for all data: %v", reading)
		}
	}
	return readings
}

// Gives returns nil if every event of the type can be converted to a version. Otherwise the error wraps ErrUnknown or
// ErrCast, and shows data that cannot. Gives tries hundreds of instances, so call it at the start and in checks, not
// for each event.
func (t *Type) Gives(version int) error {
	if _, err := t.Version(version); err != nil {
		return err
	}
	for writer := range t.Versions {
		if reading := t.Read(writer+1, version); !reading.Reads {
			return fmt.Errorf("%w: %v; declare a cast {from: %d, to: %d} in %s", ErrCast, reading, writer+1, version, t.dir)
		}
	}
	return nil
}

// lineOfMember returns the line where the schema describes a place in the data, or the nearest place above it.
func (v *Version) lineOfMember(at string) int {
	pointer := ""
	for part := range strings.SplitSeq(strings.TrimPrefix(at, "/"), "/") {
		next := pointer + "/properties/" + part
		if _, ok := v.lines[next]; !ok {
			break
		}
		pointer = next
	}
	return max(lineOf(v.lines, pointer), 1)
}
