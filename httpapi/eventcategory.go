package httpapi

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/httpapi/route"
)

type categoryInput struct {
	Category string `query:"category" required:"true" minLength:"1" maxLength:"512" doc:"The part of the streams' names before the first '-'." example:"order"`
	After    string `query:"after" format:"cursor" maxLength:"600" doc:"The value of next in the previous page."`
	Limit    int    `query:"limit" minimum:"0" doc:"The maximum number of events to return. 0 or none: the server's page size."`
}

type categoryOutput struct {
	Position string `header:"Lanternist-Position" doc:"A token for after= in requests to views. A document that reflects it reflects every event of this answer."`
	Body     struct {
		Events []eventstore.Recorded `json:"events" doc:"Ordered by stream name, and then by version."`
		Next   string                `json:"next,omitempty" doc:"after= of the next page; absent when there are no more events."`
	}
}

func (s *eventStoreRoutes) readCategory(ctx context.Context, in *categoryInput) (*categoryOutput, error) {
	if s.store == nil {
		return nil, errNoStore()
	}
	limit, err := s.cfg.ReadLimit(in.Limit)
	if err != nil {
		return nil, err
	}
	after, err := parseStreamPlace(in.After)
	if err != nil {
		return nil, route.BadQuery("after", in.After, "%v", err)
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout)
	defer cancel()
	events, err := s.store.ReadCategory(ctx, in.Category, after, limit+1)
	if err != nil {
		return nil, s.storeProblem(ctx, err)
	}
	lsn, err := s.store.Position(ctx) // after every event that was read
	if err != nil {
		return nil, s.storeProblem(ctx, err)
	}
	out := &categoryOutput{Position: s.cfg.TokenAt(lsn)}
	if len(events) > limit {
		events = events[:limit]
		last := events[limit-1]
		out.Body.Next = fmt.Sprintf("%d@%s", last.Version, last.Stream)
	}
	out.Body.Events = events
	return out, nil
}

// parseStreamPlace parses a place such as 7@order-42. An empty text is the place before all events.
func parseStreamPlace(text string) (place eventstore.Place, err error) {
	if text == "" {
		return place, nil
	}
	version, stream, ok := strings.Cut(text, "@")
	if place.Version, err = strconv.ParseInt(version, 10, 64); err != nil || !ok {
		return place, fmt.Errorf("want the value of next in an earlier answer, such as 7@order-42")
	}
	place.Stream = stream
	return place, nil
}
