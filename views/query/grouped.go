package query

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Grouped answers a Grouping.
type Grouped struct {
	Groups []GroupRow
	More   bool // there are further groups
	// Approximate reports that a group may be missing, or may not have all of its documents.
	Approximate bool
}

// GroupRow is one group.
type GroupRow struct {
	Key   []json.RawMessage // a JSON string, number, boolean or null for each of Grouping.Keys
	Count int64             // documents
	Stats []Stats           // in the order of PlannedGrouping.StatFields
}

// FormatTime writes a time as Elasticsearch does in a facet: in UTC, with at least milliseconds, and with a sign before
// a year that is negative or has more than four digits.
func FormatTime(t time.Time) string {
	if t = t.UTC(); t.Nanosecond()%int(time.Millisecond) == 0 {
		return formatYear(t) + t.Format("-01-02T15:04:05.000Z")
	}
	return formatYear(t) + t.Format("-01-02T15:04:05.999999Z")
}

func formatYear(t time.Time) string {
	if t.Year() < 0 || t.Year() > 9999 {
		return fmt.Sprintf("%+05d", t.Year())
	}
	return fmt.Sprintf("%04d", t.Year())
}

// TimeValue returns the key for a time of a field, or for the beginning of a period. It takes a date from the zone of t.
func (k GroupKey) TimeValue(f *Field, t time.Time) json.RawMessage {
	if f.DateOnly || k.IsDate() {
		return json.RawMessage(`"` + formatYear(t) + t.Format(`-01-02"`))
	}
	return json.RawMessage(`"` + FormatTime(t) + `"`)
}

// Collect returns the answer for the groups that an engine has found, in any order. They must include the first Size + 1.
// all reports that the engine was asked for every group, up to GroupsMax + 1.
func (g *PlannedGrouping) Collect(rows []GroupRow, all bool) (*Grouped, error) {
	if all && len(rows) > GroupsMax {
		return nil, ErrTooManyGroups
	}
	list := make([]rankedGroup, len(rows))
	for i, row := range rows {
		list[i].GroupRow = row
		for j, f := range g.KeyFields {
			list[i].keys = append(list[i].keys, f.rank(row.Key[j]))
		}
	}
	byKeys := func(a, b rankedGroup) int {
		return slices.CompareFunc(a.keys, b.keys, func(x, y rank) int { return x.compare(y, g.Order.By == ByKey && g.Order.Descending) })
	}
	slices.SortFunc(list, func(a, b rankedGroup) int {
		return cmp.Or(byKeys(a, b), slices.CompareFunc(a.Key, b.Key, slices.Compare))
	})
	merged := list[:0]
	for _, group := range list {
		if n := len(merged); n > 0 && byKeys(merged[n-1], group) == 0 { // another spelling of the same values
			merged[n-1].add(group.GroupRow)
		} else {
			merged = append(merged, group)
		}
	}
	for i := range merged {
		merged[i].measure = merged[i].measured(g.Order)
	}
	slices.SortStableFunc(merged, func(a, b rankedGroup) int { return a.measure.compare(b.measure, g.Order.Descending) })
	answer := &Grouped{Groups: []GroupRow{}, More: len(merged) > g.Size}
	for _, group := range merged[:min(len(merged), g.Size)] {
		answer.Groups = append(answer.Groups, group.GroupRow)
	}
	return answer, nil
}

type rankedGroup struct {
	GroupRow
	keys    []rank
	measure rank
}

func (r *GroupRow) add(other GroupRow) {
	r.Count += other.Count
	for i := range r.Stats {
		r.Stats[i].add(other.Stats[i])
	}
}

// measured returns the place of a group in an order. All groups have the same place in that by keys.
func (r *GroupRow) measured(order GroupOrder) rank {
	switch order.By {
	case ByKey:
		return rank{}
	case ByCount:
		return rank{number: float64(r.Count)}
	}
	s := r.Stats[order.Stat]
	place := map[Measure]rank{
		ByMin: {number: s.Min, digits: s.Digits.Min}, ByMax: {number: s.Max, digits: s.Digits.Max},
		BySum: {number: s.Sum, digits: s.Digits.Sum}, ByAvg: {number: s.Avg()},
	}[order.By]
	place.null = s.Count == 0 && order.By != BySum
	return place
}

// rank is the place of a value in an order. Its fields are compared one after the other.
type rank struct {
	null   bool
	number float64
	digits string // of number, or ""
	text   string
}

func (a rank) compare(b rank, descending bool) int {
	switch {
	case a.null && b.null:
		return 0
	case a.null:
		return 1
	case b.null:
		return -1
	case descending:
		a, b = b, a
	}
	if a.number == b.number && a.digits != b.digits {
		return decimal(a.digits).Cmp(decimal(b.digits))
	}
	return cmp.Or(cmp.Compare(a.number, b.number), strings.Compare(a.text, b.text))
}

// decimal returns the value of the digits of a number. That of any other text is 0.
func decimal(digits string) *big.Rat {
	if n, ok := new(big.Rat).SetString(digits); ok {
		return n
	}
	return new(big.Rat)
}

// rank returns the place of a key among the field's values, in the order of a sort.
func (f *Field) rank(value json.RawMessage) rank {
	text := string(value)
	if text == "null" {
		return rank{null: true}
	}
	if value[0] == '"' {
		_ = json.Unmarshal(value, &text) // the sink has encoded or decoded it
	}
	number, err := strconv.ParseFloat(text, 64)
	switch c := f.comparer(); {
	case f.isNumber() && text == "NaN":
		return rank{number: math.Inf(1), digits: "1e131073"}
	case f.isNumber(): // a numeric has at most 131,072 digits before its point
		return rank{number: number, digits: strings.Replace(text, "Infinity", "1e131072", 1)}
	case f.Keyed && (err != nil || !json.Valid([]byte(text))):
		return rank{number: math.Inf(1), text: text}
	case f.Keyed, f.Kind == KindDate && err == nil: // a number in JSON, or infinity
		return rank{number: number, text: text}
	case f.Kind == KindDate:
		year, rest, _ := strings.Cut(text[1:], "-")
		number, _ = strconv.ParseFloat(text[:1]+year, 64) // formatYear has written it
		return rank{number: number, text: strings.TrimSuffix(rest, "Z")}
	case f.Kind == KindIP:
		host, _, _ := strings.Cut(text, "/")
		address, _ := netip.ParseAddr(host) // an engine has written it
		return rank{text: fmt.Sprintf("%x %s", address.As16(), text)}
	case c != nil && c.IsEnum():
		return rank{number: float64(uint(slices.Index(c.Labels(), text))), text: text} // other labels come last
	case c != nil && c.HasKeys():
		return rank{text: c.Key(text)}
	}
	return rank{text: text}
}
