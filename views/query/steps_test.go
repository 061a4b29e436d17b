package query

import "testing"

// A cursor of the previous release must stay valid during an upgrade.
func TestFingerprintIsAsReleased(t *testing.T) {
	q := Query{
		Text: " lamp", Filters: []Filter{{Field: "total", Op: Gte, Values: []string{"5"}}},
		Sort: []Sort{{Field: DistanceField}}, Near: &Near{Field: "place", Lat: 59.91, Lon: -10, Within: 5e6},
	}
	const want = `"lamp"
"total" 2 false ["5"]
"_distance" false
near search.Near{Field:"place", Lat:59.91, Lon:-10, Within:5e+06}
`
	if got := q.Fingerprint(); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
