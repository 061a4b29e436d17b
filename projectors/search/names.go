package search

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// validIndexName matches what Elasticsearch accepts as the view's part of a name.
var validIndexName = regexp.MustCompile(`^[a-z0-9_][a-z0-9_.-]*$`)

// viewNames are the names of one view in the cluster.
type viewNames struct {
	alias   string // readers' alias: <prefix><view>
	pattern string // of the generations' indices; also matches those of a view named "<view>-g…"

	terms      string // index with the terms of all views; see fence.go
	termPrefix string // begins the aliases of the view's terms
}

// termsSuffix follows the prefix in the name of the index of terms. No view's name has a dot.
const termsSuffix = "cluster.terms"

func newViewNames(prefix, view string) viewNames {
	alias := prefix + view
	terms := prefix + termsSuffix
	return viewNames{alias: alias, pattern: alias + "-g*", terms: terms, termPrefix: terms + "." + view + "."}
}

// term returns the alias of a term of the view.
func (n viewNames) term(term uint64) string { return n.termPrefix + strconv.FormatUint(term, 10) }

// writerAlias returns the writers' alias of an index. Term 0 is that of a store without a term.
func writerAlias(index string, term uint64) string {
	if term == 0 {
		return index + "-w"
	}
	return index + "-w" + strconv.FormatUint(term, 10)
}

// numberAfter returns the number that follows a prefix, if the name has nothing else.
func numberAfter(name, prefix string) (uint64, bool) {
	digits, ok := strings.CutPrefix(name, prefix)
	n, err := strconv.ParseUint(digits, 10, 64)
	return n, ok && err == nil
}

// generation returns the names of one generation.
func (n viewNames) generation(number int) generationNames {
	index := fmt.Sprintf("%s-g%d", n.alias, number)
	return generationNames{index: index, writer: writerAlias(index, 0)}
}

// owns reports whether an index is a generation of the view.
func (n viewNames) owns(index string) bool {
	digits, ok := strings.CutPrefix(index, n.alias+"-g")
	if !ok {
		return false
	}
	_, err := strconv.ParseUint(digits, 10, 31)
	return err == nil
}

// generationNames are the names of one generation.
type generationNames struct {
	index  string
	writer string // alias that writes require, so that they never create an index
}
