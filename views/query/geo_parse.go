package query

import (
	"encoding/json"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
)

// PointFromJSON reads a place in the forms of Elasticsearch's geo_point, except geohashes: [lon, lat], {"lat": …, "lon": …},
// a point of GeoJSON, "lat,lon" and "POINT (lon lat)". It reports false for any other value, and for an invalid place.
func PointFromJSON(value []byte) (Point, bool) {
	var forms struct {
		Lat, Lon    json.Number
		Type        string
		Coordinates []json.Number
	}
	var text string
	switch {
	case len(value) == 0:
	case value[0] == '"' && json.Unmarshal(value, &text) == nil:
		if found := wellKnownText.FindStringSubmatch(text); found != nil {
			return fromTexts(found[2], found[1])
		}
		return PointFromText(text)
	case value[0] == '[' && json.Unmarshal(value, &forms.Coordinates) == nil:
		return fromCoordinates(forms.Coordinates)
	case value[0] == '{' && json.Unmarshal(value, &forms) == nil:
		if strings.EqualFold(forms.Type, "point") {
			return fromCoordinates(forms.Coordinates)
		}
		return fromTexts(string(forms.Lat), string(forms.Lon))
	}
	return Point{}, false
}

var wellKnownText = regexp.MustCompile(`(?i)^\s*point\s*\(\s*(\S+)\s+([^\s)]+)(?:\s+[^\s)]+)?\s*\)\s*$`)

// PointFromText reads a valid place as "lat,lon".
func PointFromText(text string) (Point, bool) {
	lat, lon, _ := strings.Cut(text, ",")
	return fromTexts(lat, lon)
}

// fromCoordinates reads longitude, latitude and an optional height.
func fromCoordinates(list []json.Number) (Point, bool) {
	if len(list) != 2 && len(list) != 3 {
		return Point{}, false
	}
	return fromTexts(string(list[1]), string(list[0]))
}

func fromTexts(lat, lon string) (Point, bool) {
	y, errLat := strconv.ParseFloat(strings.TrimSpace(lat), 64)
	x, errLon := strconv.ParseFloat(strings.TrimSpace(lon), 64)
	p := Point{Lat: y, Lon: x}
	return p, errLat == nil && errLon == nil && p.Valid()
}

// units has metres by unit. A unit comes before those that it ends with.
var units = []struct {
	name   string
	metres float64
}{{"km", 1000}, {"mi", 1609.344}, {"m", 1}}

// ParseDistance reads a distance such as "500m", "2.5km" or "10mi", and returns it in metres.
func ParseDistance(text string) (float64, error) {
	for _, unit := range units {
		number, found := strings.CutSuffix(strings.ToLower(text), unit.name)
		if n, err := strconv.ParseFloat(strings.TrimSpace(number), 64); found && err == nil && n > 0 && !math.IsInf(n*unit.metres, 0) {
			return n * unit.metres, nil
		}
	}
	return 0, fmt.Errorf("%.64q is not a distance above 0 with a unit, such as 500m, 2.5km or 10mi", text)
}
