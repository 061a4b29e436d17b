package query

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

func TestFromJSON(t *testing.T) {
	for _, text := range []string{
		`[10.75,59.91]`, `[10.75,59.91,3]`, `{"lat":59.91,"lon":"10.75"}`, `{"type":"Point","coordinates":[10.75,59.91]}`, `"59.91, 10.75"`, `"POINT (10.75 59.91)"`,
	} {
		if got, ok := PointFromJSON([]byte(text)); !ok || got != (Point{59.91, 10.75}) {
			t.Errorf("%s: got %v, %t", text, got, ok)
		}
	}
	for _, text := range []string{``, `null`, `[]`, `[1]`, `[0,91]`, `[181,0]`, `[null,1]`, `{"lat":1}`, `"NaN,0"`, `"u4xsu"`, `[[1,2],[3,4]]`} {
		if got, ok := PointFromJSON([]byte(text)); ok {
			t.Errorf("%s is read as %v", text, got)
		}
	}
}

func TestParseDistance(t *testing.T) {
	for text, want := range map[string]float64{"500m": 500, "2.5 KM": 2500, "1mi": 1609.344, "5": 0, "0m": 0, "-1km": 0, "infm": 0, "nanm": 0, "5mm": 0} {
		if got, err := ParseDistance(text); got != want || (err == nil) != (want > 0) {
			t.Errorf("%s: got %v, %v", text, got, err)
		}
	}
}

func TestAroundContainsTheCircle(t *testing.T) {
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	for range 20_000 {
		centre := Point{90 * math.Sin(7*random.Float64()), 180 * math.Sin(7*random.Float64())}
		spread := math.Pow(10, 3-6*random.Float64())
		p := Point{max(-90, min(90, centre.Lat+spread*random.NormFloat64())), math.Remainder(centre.Lon+spread*random.NormFloat64(), 360)}
		contains := func(b Box) bool {
			return b.SouthWest.Lat <= p.Lat && p.Lat <= b.NorthEast.Lat && b.SouthWest.Lon <= p.Lon && p.Lon <= b.NorthEast.Lon
		}
		if boxes := BoxesAround(centre, Distance(centre, p)); !slices.ContainsFunc(boxes, contains) {
			t.Fatalf("%v is not in %v around %v", p, boxes, centre)
		}
	}
}
