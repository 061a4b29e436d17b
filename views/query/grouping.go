package query

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Grouping asks for the count and the statistics of each group of the matching documents.
//
// A document is in one group for each different value of a list, or in the null group if it has none. Keys and statistics
// on a nested list come from the same element, and only from those of Plan.Selection. With such a key, a document without
// elements is in no group.
type Grouping struct {
	Keys  []GroupKey
	Stats []string
	Order GroupOrder
	Size  int // how many groups are returned. Default: 1,000
	// ManyValues is set by a sink that has found a key to have many values, and tries again.
	ManyValues bool
}

// GroupKey is a field, or a period of a time.
type GroupKey struct {
	Field  string
	Period string // one of periods, or ""
	Zone   string // of the IANA database; "" is Query.Zone
}

// GroupOrder orders groups. Their keys decide between equal ones, in ascending order. Null comes last.
type GroupOrder struct {
	By         Measure
	Stat       int // in Grouping.Stats, unless By is ByKey or ByCount
	Descending bool
}

// Measure is what groups are ordered by.
type Measure string

// The measures.
const (
	ByKey   Measure = "key"
	ByCount Measure = "count"
	ByMin   Measure = "min"
	ByMax   Measure = "max"
	BySum   Measure = "sum"
	ByAvg   Measure = "avg"
)

// Hour is the longest period that begins at a time, and not on a date.
const Hour = "hour"

// Minutes returns the length of a period that is shorter than an hour, or 0. Such a period does not depend on the zone.
func (k GroupKey) Minutes() int { return minutes[k.Period] }

// IsDate reports whether the key is a period that begins on a date.
func (k GroupKey) IsDate() bool { return k.Period != "" && k.Period != Hour && k.Minutes() == 0 }

var minutes = map[string]int{"minute": 1, "5minutes": 5, "15minutes": 15}

var periods = []string{"minute", "5minutes", "15minutes", Hour, "day", "week", "month", "quarter", "year"}

const (
	groupKeysMax     = 4
	groupSizeDefault = 1000
	groupSizeMax     = 10_000
	// GroupsMax is how many groups are read from an engine that cannot put them in order itself.
	GroupsMax = 20_000
)

// ErrTooManyGroups wraps ErrBadQuery.
var ErrTooManyGroups = fmt.Errorf("%w: group_by: the groups are too many or too large; add a filter, or use fewer keys or longer periods", ErrBadQuery)

// ParseGrouping reads keys such as "country,month(created_at,Europe/Berlin)", and an order such as "-sum(total)", which may
// be "". A field may be quoted as in a filter. The error wraps ErrBadQuery.
func ParseGrouping(keys, order string, stats []string, size int) (*Grouping, error) {
	g := &Grouping{Stats: slices.Clip(stats), Size: size}
	for p := (filterParser{text: keys}); ; {
		function, args, ok := p.call()
		if ok && function != "" && (!slices.Contains(periods, function) || len(args) > 2) {
			return nil, fmt.Errorf("%w: group_by: %.64q is not a period with a field and perhaps a zone; the periods are %s",
				ErrBadQuery, function, strings.Join(periods, ", "))
		}
		if !ok || p.at < len(keys) && p.next() != ',' {
			return nil, fmt.Errorf("%w: group_by: %.64q is not a list of keys, such as country,month(created_at,Europe/Berlin)", ErrBadQuery, keys)
		}
		g.Keys = append(g.Keys, GroupKey{Field: args[0], Period: function, Zone: strings.Join(args[1:], "")})
		if !p.take(",") {
			return g, g.parseOrder(cmp.Or(strings.TrimSpace(order), string(ByKey)))
		}
	}
}

// parseOrder sets the order. It adds the statistic that the order needs.
func (g *Grouping) parseOrder(text string) error {
	p := filterParser{text: text}
	g.Order.Descending = p.take("-")
	function, args, ok := p.call()
	allowed := []Measure{ByMin, ByMax, BySum, ByAvg}
	if g.Order.By = Measure(function); ok && function == "" {
		g.Order.By, allowed = Measure(args[0]), []Measure{ByKey, ByCount}
	}
	if !ok || len(args) > 1 || p.at < len(text) || !slices.Contains(allowed, g.Order.By) {
		return fmt.Errorf("%w: group_sort: %.64q is not key, count, or the sum, avg, min or max of a field, as in -sum(total)", ErrBadQuery, text)
	}
	if function != "" {
		if !slices.Contains(g.Stats, args[0]) {
			g.Stats = append(g.Stats, args[0])
		}
		g.Order.Stat = slices.Index(g.Stats, args[0])
	}
	return nil
}

// call reads "function(a,b)". For a name alone, it returns no function and that name.
func (p *filterParser) call() (function string, args []string, ok bool) {
	if function, ok = p.name(); !ok || !p.take("(") {
		return "", []string{function}, ok
	}
	for more := true; more && ok; more = p.take(",") {
		var arg string
		arg, ok = p.name()
		args = append(args, arg)
	}
	ok = ok && p.take(")")
	p.skipSpace()
	return function, args, ok
}

// name reads a quoted text, or one up to a comma or a parenthesis.
func (p *filterParser) name() (name string, ok bool) {
	defer p.skipSpace()
	if p.skipSpace(); p.next() == '"' {
		name, err := p.quoted()
		return name, err == nil
	}
	from := p.at
	for p.at < len(p.text) && !strings.ContainsRune(",()", rune(p.next())) {
		p.at++
	}
	return strings.TrimSpace(p.text[from:p.at]), p.at > from
}

// Paths returns the fields of the keys and the statistics. g may be nil.
func (g *Grouping) Paths() (paths []string) {
	if g == nil {
		return nil
	}
	for _, key := range g.Keys {
		paths = append(paths, key.Field)
	}
	return append(paths, g.Stats...)
}

// PlannedGrouping is a grouping with its fields.
type PlannedGrouping struct {
	Grouping
	KeyFields, StatFields []*Field
	Zones                 []*time.Location // of the keys
	Nest                  string           // the nested list of some of the fields, or ""
}

// Fields returns the fields of the keys and the statistics. g may be nil.
func (g *PlannedGrouping) Fields() []*Field {
	if g == nil {
		return nil
	}
	return slices.Concat(g.KeyFields, g.StatFields)
}

// planGrouping finds the fields of the groups, and returns their problems.
func (p *Plan) planGrouping() (problems []string) {
	g := &PlannedGrouping{Grouping: *p.Query.Grouping}
	g.Keys, g.Size, p.Grouping = slices.Clone(g.Keys), cmp.Or(g.Size, groupSizeDefault), g
	switch {
	case len(g.Keys) > groupKeysMax || len(g.Stats) > facetsMax:
		return []string{fmt.Sprintf("groups have at most %d keys and %d stats", groupKeysMax, facetsMax)}
	case g.Size < 1 || g.Size > groupSizeMax:
		problems = append(problems, fmt.Sprintf("group_size is %d, want 1 to %d", g.Size, groupSizeMax))
	}
	add := func(parameter string, f *Field, err error) {
		switch {
		case err != nil:
			problems = append(problems, parameter+": "+err.Error())
		case f.Nest != "" && g.Nest != "" && f.Nest != g.Nest:
			problems = append(problems, fmt.Sprintf("%s: groups can use one nested list, and not both %q and %q; send a request for each", parameter, g.Nest, f.Nest))
		default:
			g.Nest = cmp.Or(g.Nest, f.Nest)
		}
	}
	for i, key := range g.Keys {
		f, err := p.Fields.exactField(key.Field, "grouped by")
		if err == nil {
			err = key.check(f, g.Keys[:i])
		}
		if add("group_by", f, err); err == nil && key.Period != "" && !f.DateOnly {
			g.Keys[i].Zone = cmp.Or(key.Zone, p.Query.Zone)
		}
		zone, err := loadZone(g.Keys[i].Zone)
		add("group_by", &Field{}, err)
		g.KeyFields, g.Zones = append(g.KeyFields, f), append(g.Zones, zone)
	}
	stats, unfit := p.planStats(g.Stats)
	for _, f := range stats {
		add("stats", f, nil)
	}
	if len(p.Query.Distinct) > 0 && slices.ContainsFunc(g.KeyFields, (*Field).EqualsByKey) {
		problems = append(problems, "distinct: a key of group_by has equal values with different spellings; add a field with one spelling to the view, and name that")
	}
	if g.Order.By == BySum && len(unfit) == 0 && stats[g.Order.Stat].Kind == KindDate {
		problems = append(problems, "group_sort: times have no sum; use min or max")
	}
	g.StatFields = stats
	return append(problems, unfit...)
}

// check returns the problem of a key. before has the keys that it follows.
func (k GroupKey) check(f *Field, before []GroupKey) error {
	switch {
	case slices.ContainsFunc(before, func(other GroupKey) bool { return other.Field == k.Field }):
		return fmt.Errorf("%q is in two keys; leave out one of them", k.Field)
	case f.EqualsByKey() && f.Many:
		return fmt.Errorf("%q is a list in which equal values can have different spellings; add a field with one spelling to the view, and name that", k.Field)
	case k.Period != "" && f.Kind != KindDate:
		return fmt.Errorf("%q is not a date or a time, so it has no %s", k.Field, k.Period)
	case f.DateOnly && (k.Period != "" && !k.IsDate() || k.Zone != ""):
		return fmt.Errorf("%q is a date without a time, so it has neither hours nor a time zone; write a key such as month(%s)", k.Field, k.Field)
	}
	return nil
}

// NeedsAll reports whether only Collect can tell which groups come first, because engines compare texts by their bytes.
func (g *PlannedGrouping) NeedsAll() bool {
	return slices.ContainsFunc(g.KeyFields, func(f *Field) bool {
		c := f.comparer()
		return c != nil && c.EqualsByKey() || g.Order.By == ByKey && (f.Keyed || c != nil && c.Ordering() != "")
	})
}
