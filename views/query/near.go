package query

import (
	"errors"
	"fmt"
	"strings"
)

// Near names a place from which distances are measured.
type Near struct {
	Field    string // a geo_point outside lists
	Lat, Lon float64
	// Within selects the documents up to this distance, in metres. Default: 0, all documents.
	Within float64
}

// DistanceField is the sort key for the distance from Query.Near. The nearest document comes first.
const DistanceField = "_distance"

// ParseNear reads a field with a place, as in "place:59.91,10.75", and a distance such as "5km", which may be "". It
// returns nil if both are "". The error wraps ErrBadQuery.
func ParseNear(near, within string) (*Near, error) {
	if near == "" && within == "" {
		return nil, nil
	}
	if near == "" {
		return nil, fmt.Errorf("%w: within needs a place: add near=FIELD:LATITUDE,LONGITUDE", ErrBadQuery)
	}
	at := strings.LastIndexByte(near, ':')
	centre, ok := PointFromText(near[at+1:])
	if at < 1 || !ok {
		return nil, fmt.Errorf("%w: near: %.64q is not a field with a latitude from -90 to 90 and a longitude from -180 to 180, such as place:59.91,10.75",
			ErrBadQuery, near)
	}
	n := &Near{Field: strings.TrimSpace(near[:at]), Lat: centre.Lat, Lon: centre.Lon}
	if within == "" {
		return n, nil
	}
	var err error
	if n.Within, err = ParseDistance(within); err != nil {
		return nil, fmt.Errorf("%w: within: %w", ErrBadQuery, err)
	}
	return n, nil
}

// placeField returns the field of Query.Near.
func (c *Catalog) placeField(near *Near) (*Field, error) {
	f, err := c.field(near.Field)
	switch {
	case err != nil:
		return nil, err
	case !f.Point:
		return nil, fmt.Errorf("%q is not a place; \"as: geo_point\" in the view would change that", near.Field)
	case f.Many:
		return nil, fmt.Errorf("%q is in a list; define a view with one document for each place", near.Field)
	case !Point{Lat: near.Lat, Lon: near.Lon}.Valid() || !(near.Within >= 0):
		return nil, errors.New("the latitude must be from -90 to 90, the longitude from -180 to 180, and the distance not negative")
	}
	return f, nil
}

// checkDistanceSort returns the problem of a sort by DistanceField.
func (q *Query) checkDistanceSort(s Sort) error {
	if q.Near == nil {
		return errors.New("_distance needs a place: add near=FIELD:LATITUDE,LONGITUDE")
	}
	if s.Descending {
		return errors.New("_distance sorts only the nearest first: remove the -")
	}
	return nil
}
