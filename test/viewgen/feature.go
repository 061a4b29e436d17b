package viewgen

import (
	"fmt"
	"slices"
	"strings"
)

// Feature is a part of the language, or of the mirror, that cases may use beside columns, joins on equal columns, plain
// aggregates, merges and expressions.
type Feature string

// The features.
const (
	Short      Feature = "short"      // lists of fields, and hidden on any field
	Filters    Feature = "filters"    // when, through_where, and doc in the where of a join
	Aggregates Feature = "aggregates" // avg, distinct, and aggregates of computed fields and of nested joins
	Forms      Feature = "forms"      // key forms, and joins on citext
	Ancestors  Feature = "ancestors"
	Groups     Feature = "groups"
	Unions     Feature = "unions"
	Tenants    Feature = "tenants"
	Summaries  Feature = "summaries" // of small groups, filled in small chunks
	Values     Feature = "values"    // the place of nulls in order_by
	Paths      Feature = "paths"     // value and list
)

// All has all features.
var All = []Feature{Short, Filters, Aggregates, Forms, Ancestors, Groups, Unions, Tenants, Summaries, Values, Paths}

// ParseFeatures reads "all", "none", or features that are separated by commas.
func ParseFeatures(text string) (features []Feature, err error) {
	switch text {
	case "all":
		return All, nil
	case "none":
		return nil, nil
	}
	for name := range strings.SplitSeq(text, ",") {
		if !slices.Contains(All, Feature(name)) {
			return nil, fmt.Errorf("there is no feature %q; write all, none, or some of %v, separated by commas", name, All)
		}
		features = append(features, Feature(name))
	}
	return features, nil
}

func (g *generator) has(f Feature) bool { return slices.Contains(g.features, f) }

// with is like sometimes, but returns false if the feature is not selected.
func (g *generator) with(f Feature, percent int, construct string) bool {
	return g.has(f) && g.sometimes(percent, construct)
}
