package query

import "math"

// EarthRadius is the mean radius of the earth in metres, as Elasticsearch has it.
const EarthRadius = 6_371_008.7714

// Point is a place in degrees.
type Point struct{ Lat, Lon float64 }

// Valid reports whether the latitude is between -90 and 90, and the longitude between -180 and 180.
func (p Point) Valid() bool { return math.Abs(p.Lat) <= 90 && math.Abs(p.Lon) <= 180 }

const radians = math.Pi / 180

// Distance returns the length of the shortest way between two places in metres, by the haversine formula.
func Distance(a, b Point) float64 {
	lat, lon := math.Sin((b.Lat-a.Lat)*radians/2), math.Sin((b.Lon-a.Lon)*radians/2)
	h := lat*lat + math.Cos(a.Lat*radians)*math.Cos(b.Lat*radians)*lon*lon
	return 2 * EarthRadius * math.Asin(math.Sqrt(min(1, h)))
}

// Box has the places between two corners.
type Box struct{ SouthWest, NorthEast Point }

// BoxesAround returns boxes that contain every place within a distance in metres. A circle across 180° needs two.
func BoxesAround(centre Point, metres float64) []Box {
	angle := (metres + 1) / EarthRadius // the additional metre covers rounding
	south, north := centre.Lat-angle/radians, centre.Lat+angle/radians
	box := func(west, east float64) Box { return Box{Point{max(south, -90), west}, Point{min(north, 90), east}} }
	if south <= -90 || north >= 90 { // the circle contains a pole
		return []Box{box(-180, 180)}
	}
	width := math.Asin(min(1, math.Sin(angle)/math.Cos(centre.Lat*radians))) / radians
	switch west, east := centre.Lon-width, centre.Lon+width; {
	case west <= -180:
		return []Box{box(-180, east), box(west+360, 180)}
	case east >= 180:
		return []Box{box(west, 180), box(-180, east-360)}
	default:
		return []Box{box(west, east)}
	}
}
