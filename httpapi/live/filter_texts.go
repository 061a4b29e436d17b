package live

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/words"
)

// boundBytesMax is the longest prefix or bound that Elasticsearch accepts.
const boundBytesMax = 1000

// textTest compares texts by their bytes. It also serves booleans, which have one text for each value.
func textTest(engine Engine, c query.Filter) (test, error) {
	if c.Op == query.Contains { // every engine has all values for it
		return func(value []byte) bool { return strings.Contains(words.Fold(string(value)), c.Values[0]) }, nil
	}
	indexed := func(value []byte) bool { return indexesText(value, engine) }
	bounds := make([][]byte, len(c.Values))
	for i, value := range c.Values {
		if c.Op != query.In && len(value) > boundBytesMax {
			return nil, fmt.Errorf("a prefix or a bound has at most %d bytes in a live query", boundBytesMax)
		}
		bounds[i] = []byte(value)
	}
	switch c.Op {
	case query.Exists: // Postgres records the texts that it cannot store
		return func([]byte) bool { return true }, nil
	case query.Prefix:
		return func(value []byte) bool { return bytes.HasPrefix(value, bounds[0]) && indexed(value) }, nil
	}
	return ordered(c.Op, bounds, func(value []byte) ([]byte, bool) { return value, indexed(value) }, bytes.Compare), nil
}

// indexesText reports whether an engine can compare a text.
func indexesText(value []byte, engine Engine) bool {
	return engine != Postgres || bytes.IndexByte(value, 0) < 0
}

// keyTest compares the keys of values. Every engine has them for all values.
func keyTest(c query.PlannedFilter) test {
	key := func(value []byte) (string, bool) { return string(c.Keys.AppendKey(nil, value)), true }
	return ordered(c.Op, slices.Clone(c.Values), key, strings.Compare)
}
