package search

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"strconv"
	"time"

	"github.com/lanternist/lanternist/views/query"
)

// Groups are a tree of aggregations. A key is a level of it, with one branch for its values and one for null. Several such
// levels can need memory for millions of buckets, so they are only tried with few values each.
//
// If a key has more, the root becomes a composite aggregation. That is up to five times slower, but needs memory only for
// the groups that it returns. Two kinds of keys stay levels below it: it cannot read the elements of a nested list together
// with their document, and in OpenSearch it fails on lists of numbers or times, and on paths in JSON.
//
// The names of the aggregations are:
const (
	groupsName    = "g"  // the root
	valuesName    = "v"  // and the position of the key
	nullName      = "n"  // likewise
	elementsName  = "e"  // the step into the nested list, and the selection in it
	documentsName = "d"  // the step back to the documents
	ignoredName   = "gi" // the documents with a value that is not indexed
)

// bestShardSize is how many of its best groups a shard returns at least.
const bestShardSize = 2000

// fewBuckets is how many buckets the levels with few values may make of the documents of three years.
const fewBuckets = 50_000

var periodsPerYear = map[string]float64{query.Hour: 8760, "day": 365, "week": 52, "month": 12, "quarter": 4, "year": 1}

// errManyValues means that the search must be repeated with query.Grouping.ManyValues.
var errManyValues = errors.New("a key of the groups has many values")

// grouping translates the groups of a plan.
type grouping struct {
	*query.PlannedGrouping
	plan              *plan
	composite, levels []int // positions of keys; those of the nested list are the last levels
	best              bool  // the only key is a level that the engine orders by the measure
	all               bool  // every group is read
	few               int   // if it is not 0, how many values of each key are read
}

func (p *plan) grouping() *grouping {
	g := &grouping{PlannedGrouping: p.Grouping, plan: p}
	order := g.Order
	// The engine would order a group without values first: its minimum is infinity, its maximum -infinity, and its mean NaN.
	emptyFirst := (order.By == query.ByMin || order.By == query.ByAvg) && order.Descending || order.By == query.ByMax && !order.Descending
	g.best = order.By != query.ByKey && len(g.Keys) == 1 && g.Keys[0].Period == "" && !g.NeedsAll() && !emptyFirst && p.textsOf(g.KeyFields[0]) == nil
	if len(g.Keys) > 1 && !g.ManyValues && p.Query.Cursor == "" { // a failed page ends its cursor
		g.few = fewValues(g.Keys)
	}
	var outer []int
	for i, f := range g.KeyFields {
		switch {
		case f.Nest != "":
			g.levels = append(g.levels, i)
		case len(g.Keys) == 1 || g.few > 0 || f.Many && f.Kind != query.KindString || f.Keyed:
			outer = append(outer, i)
		default:
			g.composite = append(g.composite, i)
		}
	}
	g.levels = append(outer, g.levels...)
	g.all = !g.best && (g.NeedsAll() || order.By != query.ByKey || len(g.levels) > 0 && len(g.Keys) > 1)
	return g
}

// checkHours refuses hours in a zone whose clocks change by a part of an hour. The engine would join two of its hours.
func (p *plan) checkHours() error {
	for i := 0; p.Grouping != nil && i < len(p.Grouping.Keys); i++ {
		now := time.Now().In(p.Grouping.Zones[i])
		_, winter := time.Date(now.Year(), time.January, 1, 0, 0, 0, 0, now.Location()).Zone()
		_, summer := time.Date(now.Year(), time.July, 1, 0, 0, 0, 0, now.Location()).Zone()
		if key := p.Grouping.Keys[i]; key.Period == query.Hour && (summer-winter)%3600 != 0 {
			return fmt.Errorf("%w: group_by: Elasticsearch cannot find the hours of %s as SQL does; use those of UTC", query.ErrBadQuery, key.Zone)
		}
	}
	return nil
}

// fewValues returns how many values each key may have within fewBuckets, or 0 if the periods alone make more.
func fewValues(keys []query.GroupKey) int {
	room, fields := float64(fewBuckets), 0.0
	for _, key := range keys {
		if key.Period == "" {
			fields++
		} else if key.Minutes() > 0 {
			return 0
		} else {
			room /= 3 * periodsPerYear[key.Period]
		}
	}
	return int(min(math.Pow(room, 1/max(1, fields)), query.GroupsMax))
}

// size returns how many buckets an aggregation returns.
func (g *grouping) size() int {
	switch {
	case g.few > 0:
		return g.few
	case g.all:
		return query.GroupsMax + 1
	}
	return g.Size + 1
}

// addTo adds the aggregations to those of a request.
func (g *grouping) addTo(aggs object) {
	root := object{"filter": object{"match_all": object{}}}
	if len(g.composite) > 0 {
		var sources []object
		for _, i := range g.composite {
			kind, source := g.source(i)
			source["missing_bucket"], source["missing_order"], source["order"] = true, "last", direction(g.Order.Descending)
			sources = append(sources, object{strconv.Itoa(i): object{kind: source}})
		}
		root = object{"composite": object{"size": g.size(), "sources": sources}}
	}
	root["aggs"], aggs[groupsName] = g.tree(g.levels, false), root
	aggs[ignoredName] = object{"filter": g.plan.ignoredClause(g.KeyFields...)}
}

func direction(descending bool) string {
	if descending {
		return "desc"
	}
	return "asc"
}

// source returns the aggregation for the values of a key.
func (g *grouping) source(i int) (kind string, body object) {
	body = object{"field": g.KeyFields[i].Exact}
	if g.Keys[i].Period == "" {
		return "terms", body
	}
	if n := g.Keys[i].Minutes(); n > 0 {
		body["fixed_interval"] = strconv.Itoa(n) + "m"
		return "date_histogram", body
	}
	body["calendar_interval"], body["time_zone"] = g.Keys[i].Period, cmp.Or(g.Keys[i].Zone, "UTC")
	return "date_histogram", body
}

// tree returns the aggregations below a bucket: those of some keys, and then the statistics. inElements reports that the
// bucket has elements, and not documents.
func (g *grouping) tree(levels []int, inElements bool) object {
	switch {
	case len(levels) == 0 && inElements:
		aggs := g.statistics(g.Nest)
		aggs[documentsName] = object{"reverse_nested": object{}, "aggs": g.statistics("")}
		return aggs
	case len(levels) == 0 && g.Nest != "":
		aggs := g.statistics("")
		maps.Copy(aggs, g.intoElements(g.statistics(g.Nest)))
		return aggs
	case len(levels) == 0:
		return g.statistics("")
	case g.KeyFields[levels[0]].Nest != "" && !inElements:
		return g.intoElements(g.tree(levels, true))
	}
	i, below := levels[0], g.tree(levels[1:], inElements)
	kind, body := g.source(i)
	body["min_doc_count"] = 1
	if kind == "terms" {
		body["size"], body["order"] = g.size(), object{"_key": direction(g.Order.Descending)}
	}
	if g.best {
		body["shard_size"] = max(bestShardSize, 2*g.Size)
		body["order"] = []object{{g.measure(inElements): direction(g.Order.Descending)}, {"_key": "asc"}}
	}
	values, null := object{kind: body, "aggs": below}, object{"missing": object{"field": g.KeyFields[i].Exact}, "aggs": below}
	if texts := g.plan.textsOf(g.KeyFields[i]); texts != nil {
		back := object{}
		if inElements {
			back["path"] = g.Nest
		}
		body["field"], values["aggs"] = texts.field(pathTexts), object{"inner": object{"reverse_nested": back, "aggs": below}}
		values = texts.inside(values)
		null = object{"filter": object{"bool": object{"must_not": nestedClause(texts.list, texts.element())}}, "aggs": below}
	}
	return object{valuesName + strconv.Itoa(i): values, nullName + strconv.Itoa(i): null}
}

func (g *grouping) intoElements(aggs object) object {
	return object{elementsName: g.plan.aggregateElements(g.Nest, elementsName, aggs)}
}

// statistics returns the statistics on the fields of a nested list, or with "" on those of the document.
func (g *grouping) statistics(nest string) object {
	aggs := object{}
	for i, f := range g.StatFields {
		if f.Nest == nest {
			aggs[statsName(i)] = statsBody(f, distinctExactMaxInGroup)
		}
	}
	return aggs
}

// measure returns the path from a bucket to the number that orders it.
func (g *grouping) measure(inElements bool) string {
	switch {
	case g.Order.By == query.ByCount && inElements:
		return documentsName
	case g.Order.By == query.ByCount:
		return "_count"
	}
	path := statsName(g.Order.Stat)
	if g.StatFields[g.Order.Stat].IsJSONNumber() {
		path += ">inner>inner"
	}
	path += "." + string(g.Order.By)
	switch aggregateElements := g.StatFields[g.Order.Stat].Nest != ""; {
	case inElements && !aggregateElements:
		return documentsName + ">" + path
	case aggregateElements && !inElements:
		return elementsName + ">" + elementsName + ">" + path
	}
	return path
}
