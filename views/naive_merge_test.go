package views

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// mergeFunctions has the test's merge functions in Go. Each reports whether a wins over b. Those of values get the
// value under the key "".
var mergeFunctions = map[string]func(a, b record) bool{
	"!has(b.rank) || has(a.rank) && a.rank >= b.rank ? a : b": func(a, b record) bool {
		return b["rank"] == "" || a["rank"] != "" && number(a["rank"]) >= number(b["rank"])
	},
	"a.size() > b.size() || a.size() == b.size() && a > b ? a : b": func(a, b record) bool {
		return cmp.Or(cmp.Compare(len(a[""]), len(b[""])), cmp.Compare(a[""], b[""])) > 0
	},
}

// merge computes a field that merges rows, as docs/views/views.md describes it: by sorting, and by comparing every pair.
func (n *naive) merge(m *mergeDef, siblings []*fieldDef, r record) any {
	name, of, _ := strings.Cut(m.of.text, ".")
	j := siblings[slices.IndexFunc(siblings, func(s *fieldDef) bool { return s.name.text == name })].join
	rows := n.joined(j, r)
	of = columnOf(j, of)
	switch m.by.text {
	case "last_writer", "preference":
		return n.shown(j, of, winner(m, of, rows))
	case "counter":
		return json.Number(strconv.Itoa(highest(rows, m.source.text, of) - highest(rows, m.source.text, m.removed.text)))
	case "set":
		return setOf(m, of, rows)
	}
	return n.shown(j, cmp.Or(of, m.value.text), fold(m, of, rows))
}

// shown returns one column of the row that won, or everything that the join shows.
func (n *naive) shown(j *joinDef, of string, won record) any {
	switch {
	case won == nil:
		return nil
	case of != "":
		return n.scalar(bare(j.table.text), of, won)
	}
	return n.object(j.fields, bare(j.table.text), won)
}

func winner(m *mergeDef, of string, rows []record) record {
	rows = slices.DeleteFunc(slices.Clone(rows), func(r record) bool {
		if m.by.text == "preference" {
			return r[of] == ""
		}
		return slices.ContainsFunc(m.at, func(at word) bool { return r[at.text] == "" })
	})
	trust := func(r record) int {
		i := slices.IndexFunc(m.prefer, func(w word) bool { return w.text == r[m.source.text] })
		return (i + len(m.prefer) + 1) % (len(m.prefer) + 1) // sources that are not in prefer come last
	}
	slices.SortStableFunc(rows, func(a, b record) int {
		order := trust(a) - trust(b)
		for _, w := range append(slices.Clone(m.at), m.source) {
			if order == 0 && w.text == "rank" {
				order = cmp.Compare(number(b[w.text]), number(a[w.text]))
			}
			order = cmp.Or(order, strings.Compare(b[w.text], a[w.text]))
		}
		if of == "" {
			return order
		}
		return cmp.Or(order, strings.Compare(b[of], a[of]))
	})
	if len(rows) == 0 {
		return nil
	}
	return rows[0]
}

func highest(rows []record, source, of string) int {
	bySource := map[string]int{}
	for _, r := range rows {
		if text, ok := r[of]; ok {
			bySource[r[source]] = max(bySource[r[source]], int(number(text)))
		}
	}
	sum := 0
	for _, count := range bySource {
		sum += count
	}
	return sum
}

func fold(m *mergeDef, of string, rows []record) record {
	var won record
	for _, r := range rows {
		if of != "" && r[of] == "" {
			continue
		}
		if won == nil || !mergeFunctions[m.expr.text](with(won, of), with(r, of)) {
			won = r
		}
	}
	return won
}

// with returns the row, or only its value under the key "" if a column is given.
func with(r record, of string) record {
	if of == "" {
		return r
	}
	return record{"": r[of]}
}

func setOf(m *mergeDef, of string, rows []record) any {
	in := map[string]bool{}
	for _, r := range rows {
		for element, tags := range namedBy(r[of]) {
			for _, tag := range tags {
				if !gone(m, of, rows, r, element, tag) {
					in[element] = true
				}
			}
		}
	}
	list := []any{}
	for _, element := range slices.Sorted(func(yield func(string) bool) {
		for element := range in {
			if !yield(element) {
				return
			}
		}
	}) {
		list = append(list, element)
	}
	return list
}

// gone reports whether an element that row r adds under a tag is not in the set.
func gone(m *mergeDef, of string, rows []record, r record, element, tag string) bool {
	removed := m.removed.text
	switch {
	case removed == "":
		return false
	case len(m.at) > 0:
		var added, left string
		for _, other := range rows {
			if other[of] == element {
				added, left = max(added, other[m.at[0].text]), max(left, other[removed])
			}
		}
		return added == "" || added < left
	case of == "mark":
		return slices.ContainsFunc(rows, func(other record) bool {
			same := other["id"] == r["id"] || m.tag.text != "" && r[m.tag.text] != "" && r[m.tag.text] == other[m.tag.text]
			return same && other[removed] != "" && other[removed] != "f"
		})
	}
	return slices.ContainsFunc(rows, func(other record) bool {
		for _, tags := range namedBy(other[removed]) {
			if slices.Contains(tags, tag) {
				return true
			}
		}
		return false
	})
}

// namedBy returns the elements that a text names, each with its tags.
func namedBy(text string) map[string][]string {
	named := map[string][]string{}
	itself := func(list []any) {
		for _, v := range list {
			if v != nil {
				named[fmt.Sprint(v)] = []string{fmt.Sprint(v)}
			}
		}
	}
	var object map[string]any
	var list []any
	switch {
	case text == "":
	case json.Unmarshal([]byte(text), &object) == nil:
		for element, tags := range object {
			several, is := tags.([]any)
			if !is {
				several = []any{tags}
			}
			for _, tag := range several {
				named[element] = append(named[element], fmt.Sprint(tag))
			}
		}
	case json.Unmarshal([]byte(text), &list) == nil:
		itself(list)
	case text[0] == '{':
		for element := range strings.SplitSeq(strings.Trim(text, "{}"), ",") {
			if element != "NULL" && element != "" {
				itself([]any{strings.Trim(element, `"`)})
			}
		}
	default:
		itself([]any{text})
	}
	return named
}
