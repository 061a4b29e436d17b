package search

import (
	"strconv"

	"github.com/lanternist/lanternist/views/query"
)

// centre returns the place as Elasticsearch reads it.
func centre(n *query.Near) []float64 { return []float64{n.Lon, n.Lat} }

// withinClause selects the documents within the distance.
func withinClause(n *query.Near) object {
	const aroundTheEarth = 4 * query.EarthRadius
	metres := strconv.FormatFloat(min(n.Within, aroundTheEarth), 'f', -1, 64) + "m"
	return object{"geo_distance": object{"distance": metres, n.Field: centre(n)}}
}

// distanceSortKey orders by distance. A document without a place has an infinite one.
func distanceSortKey(n *query.Near) object {
	return object{"_geo_distance": object{n.Field: centre(n), "order": "asc"}}
}
