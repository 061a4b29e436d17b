package postgres

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views/query"
)

// A field with the type geo_point outside lists is a column of the type point, with the longitude as x. It needs no
// extension. The SQL view leaves it out.

// placesMax is how many places of a document can be searched. Each has an index.
const placesMax = 8

func (l *layout) places() (n int) {
	for i := range l.Columns {
		if l.Columns[i].Type == sqlPoint {
			n++
		}
	}
	return n
}

// isPlace reports whether a field has one place. t is its type, and as the type that the view gives it.
func isPlace(as string, t *row.Type) bool {
	if as == "" {
		return query.IsPoint(t)
	}
	return as == asPlace && (t.Class != row.Array || t.Elem != nil && (t.Elem.Class == row.Float || t.Elem.Class == row.Numeric))
}

// addPlace enters the value of the column with index i.
func (e *extractor) addPlace(i int, value []byte) {
	if p, ok := query.PointFromJSON(value); ok {
		e.row.columns[i] = columnValue{text: pointText(p), set: true}
	} else if string(value) != "null" {
		e.row.ignore(e.record.Columns[i].Path)
	}
}

func pointText(p query.Point) string { return "(" + degrees(p.Lon) + "," + degrees(p.Lat) + ")" }

// degrees rounds to about a micrometre. The square of a much smaller difference would be an error in Postgres.
func degrees(angle float64) string { return strconv.FormatFloat(angle, 'f', 11, 64) }

// distance returns the expression of a place's distance from the query's, in metres; see query.Distance.
func distance(st *statement, place *column, near *query.Near) string {
	lat, lon := once(st.typed(degrees(near.Lat), sqlFloat)), once(st.typed(degrees(near.Lon), sqlFloat))
	// least ignores a null, so the CASE keeps that of a missing place.
	return fmt.Sprintf(`(CASE WHEN t.%[1]s IS NOT NULL THEN %[4]f::float8 * asin(sqrt(least(1,
  sind((t.%[1]s[1] - %[2]s) / 2) ^ 2 + cosd(%[2]s) * cosd(t.%[1]s[1]) * sind((t.%[1]s[0] - %[3]s) / 2) ^ 2))) END)`,
		quote(place.Name), lat, lon, 2*query.EarthRadius)
}

// within returns the condition of query.Near.Within. The boxes are for the index.
func within(st *statement, place *column, near *query.Near) string {
	var boxes []string
	for _, box := range query.BoxesAround(query.Point{Lat: near.Lat, Lon: near.Lon}, near.Within) {
		boxes = append(boxes, fmt.Sprintf("t.%s <@ %s", quote(place.Name), st.typed(pointText(box.SouthWest)+","+pointText(box.NorthEast), "box")))
	}
	return fmt.Sprintf("(%s) AND %s <= %s", strings.Join(boxes, " OR "), distance(st, place, near), st.typed(inputText(near.Within), sqlFloat))
}
