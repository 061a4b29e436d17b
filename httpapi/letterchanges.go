package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
)

type changesInput struct {
	After string `query:"after" format:"cursor" maxLength:"64" doc:"The value of next in the previous answer. Without it, the answer only has next, from which new changes can be read."`
	Wait  string `query:"wait" format:"wait" doc:"How long to wait if there are no changes yet: 10s."`
	LetterFilter
}

func (s *letterRoutes) registerLetterChanges(api huma.API) {
	huma.Register(api, route.Get("watch-deadletters", "/v1/deadletters/changes", "dead letters", "Follow the changes of dead letters"), s.letterChanges)
}

func (s *letterRoutes) letterChanges(ctx context.Context, in *changesInput) (*response[wire.ChangesBody], error) {
	wait, err := s.cfg.ReadWait(cmp.Or(in.Wait, noWait))
	if err != nil {
		return nil, err
	}
	after, known, err := s.changesAfter(in.After)
	if err == nil && in.After == "" {
		err = s.checkOwner(ctx, &in.LetterFilter)
	}
	if err != nil {
		return nil, err
	}
	f := in.filter()
	out := &response[wire.ChangesBody]{Body: wire.ChangesBody{Changes: []wire.LetterChange{}, Missed: in.After != "" && !known}}
	timeout := time.NewTimer(wait)
	defer timeout.Stop()
	for {
		some, last, missed, changed := s.letters.Changes(after)
		out.Body.Missed = out.Body.Missed || missed
		for i := range some {
			if f.Matches(&some[i].Letter) {
				out.Body.Changes = append(out.Body.Changes, wire.LetterChange{Kind: some[i].Kind, Time: some[i].Time, Letter: wire.LetterOf(some[i].Letter, false)})
			}
		}
		after = last
		out.Body.Next = fmt.Sprintf("%d-%d", s.started.UnixMicro(), last)
		if len(out.Body.Changes) > 0 || out.Body.Missed || in.After == "" {
			return out, nil
		}
		select {
		case <-changed:
		case <-timeout.C:
			return out, nil
		case <-s.ending.Done():
			return out, nil
		case <-ctx.Done():
			return nil, route.NewProblem(route.CodeClientGone, "the client has gone")
		}
	}
}

// changesAfter reads after=. It reports whether the value is from this run of the daemon.
func (s *letterRoutes) changesAfter(text string) (after uint64, known bool, err error) {
	_, last, _, _ := s.letters.Changes(^uint64(0))
	if text == "" {
		return last, false, nil
	}
	life, number, ok := strings.Cut(text, "-")
	after, numberErr := strconv.ParseUint(number, 10, 64)
	if _, lifeErr := strconv.ParseInt(life, 10, 64); !ok || numberErr != nil || lifeErr != nil {
		return 0, false, route.BadQuery("after", text, "want the value of next in the previous answer")
	}
	if life != strconv.FormatInt(s.started.UnixMicro(), 10) {
		return 0, false, nil // the value is from another run, so all changes of this run are new to the client
	}
	return after, true, nil
}
