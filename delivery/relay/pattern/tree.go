package pattern

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// object is a JSON object whose members keep their order, because the last list of a field applies. The other types of
// a tree are []any, string, json.Number, bool and nil.
type object []member

type member struct {
	name  string
	value any
}

var errSize = fmt.Errorf("the pattern is larger than %d KiB; write several patterns", TextMax>>10)

// readValue returns the tree of a decoded document.
func readValue(v any) (any, error) {
	c := converter{room: TextMax}
	tree := c.value(v, "")
	if c.room < 0 {
		return nil, errSize
	}
	return tree, c.error()
}

type converter struct {
	problems
	room int // bytes of JSON until the limit, about
}

func (c *converter) value(v any, at string) any {
	c.room -= 2
	if c.room < 0 {
		return nil
	}
	switch v := v.(type) {
	case map[string]any:
		o := object{}
		for _, name := range slices.Sorted(maps.Keys(v)) {
			c.room -= len(name) + 2
			o = append(o, member{name: name, value: c.value(v[name], strings.TrimPrefix(at+"."+name, "."))})
		}
		// The alternatives of $or come last, so that they apply if a field is beside them, too.
		slices.SortStableFunc(o, func(a, b member) int { return rank(a) - rank(b) })
		return o
	case []any:
		list := make([]any, 0, min(len(v), TextMax))
		for i := 0; i < len(v) && c.room >= 0; i++ {
			list = append(list, c.value(v[i], at))
		}
		return list
	case string:
		c.room -= len(v)
		return v
	case json.Number:
		c.room -= len(v)
		return v
	case bool, nil:
		return v
	case int:
		return json.Number(strconv.Itoa(v))
	case int64:
		return json.Number(strconv.FormatInt(v, 10))
	case uint64:
		return json.Number(strconv.FormatUint(v, 10))
	case float64:
		return c.float(v, at)
	case time.Time:
		c.add(place{text: at}, "a date without quotes; write it as a text, such as %q", v.Format(time.DateOnly))
	case map[any]any:
		c.add(place{text: at}, "the name of a field is not a text; write it in quotes")
	default:
		c.add(place{text: at}, "a value of type %T; write it as a text, in quotes", v)
	}
	return nil
}

func rank(m member) int {
	if m.name == orName {
		return 1
	}
	return 0
}

// digitsMax is the number of decimal digits that every float64 keeps.
const digitsMax = 15

// float returns a number that a YAML or JSON package has read as float64. It refuses one that may have been rounded.
func (c *converter) float(v float64, at string) any {
	text := strconv.FormatFloat(v, 'g', -1, 64)
	number, ok := parseDecimal(text)
	switch {
	case math.IsInf(v, 0) || math.IsNaN(v) || !ok:
		c.add(place{text: at}, "%v is not a number in JSON", v)
	case len(number.digits) > digitsMax:
		c.add(place{text: at}, "%s has more than %d digits and may have been rounded when it was read; use fewer digits",
			text, digitsMax)
	}
	return json.Number(text)
}
