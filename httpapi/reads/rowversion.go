package reads

import (
	"context"
	"encoding/json"
	"errors"
	"strconv"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/backoff"
)

// findRowVersion returns a document that shows at least the version of its root row that the request names. Such a
// request needs no token, and does not wait if the document is new enough already. Its error is a Problem.
func (s *documentRoutes) findRowVersion(ctx context.Context, r *viewReader, in *getInput, least event.Offset) (readResult, error) {
	field := r.versionField()
	if field == "" {
		return readResult{}, route.BadQuery("min_row_version", in.MinRow, "view %s does not declare which field has the version of a row; add version: FIELD to the view", r.name())
	}
	read := s.mirror.begin(r, in.WaitFor, []string{in.ID}, func(ctx context.Context, pos position) ([]document, error) {
		doc, err := s.readDocument(ctx, r, in.ID, pos, false)
		return []document{doc}, err
	})
	if read == nil {
		if _, err := s.wait.reach(ctx, r.projector(), r.scope().byIDs(in.ID), in.Freshness, least); err != nil {
			return readResult{}, err
		}
		doc, pos, err := s.readRowVersion(ctx, r, in)
		return readResult{docs: []document{doc}, pos: pos, from: route.FromSink}, err
	}
	var shown int64
	got, err := read.run(ctx, in.Freshness, least, func(got readResult) bool {
		shown = rowVersion(got.docs[0].Body, field)
		return shown >= in.MinRow
	})
	if errors.Is(err, errNotAccepted) {
		return got, s.rowProblem(ctx, r, in, shown, got.pos, context.DeadlineExceeded)
	}
	return got, err
}

// rowVersionPauses returns the pauses between the reads of a request that waits for a version of a row.
func rowVersionPauses() backoff.Backoff {
	return backoff.New(backoff.Config{Min: time.Millisecond, Max: 20 * time.Millisecond})
}

// readRowVersion reads the sink until the document shows the requested version of its row. Its error is a Problem.
func (s *documentRoutes) readRowVersion(ctx context.Context, r *viewReader, in *getInput) (document, position, error) {
	wait, err := s.cfg.ReadWait(in.Wait)
	if err != nil {
		return document{}, position{}, err
	}
	ctx, drained := route.UntilDrained(ctx, s.ending)
	defer drained()
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	projector := r.projector()
	pauses := rowVersionPauses()
	for {
		progress, _ := projector.Watermark()
		pos := s.wait.position(projector, r.scope().byIDs(in.ID), progress)
		doc, err := s.readDocument(ctx, r, in.ID, pos, false)
		shown := rowVersion(doc.Body, r.versionField())
		if shown >= in.MinRow || err != nil {
			return doc, pos, err
		}
		if f := traitsOf(projector).frozen; f != nil {
			return doc, pos, f.tooOld(pos, "version "+strconv.FormatInt(in.MinRow, 10)+" of the row")
		}
		if _, err = s.wait.await(waiting, projector, goal{offset: progress.Offset + 1}); err == nil {
			err = pauses.Wait(waiting)
		}
		if err != nil {
			return doc, pos, s.rowProblem(waiting, r, in, shown, pos, err)
		}
	}
}

// rowProblem returns the problem of a request that waited in vain for a version of a row.
func (s *documentRoutes) rowProblem(ctx context.Context, r *viewReader, in *getInput, shown int64, pos position, err error) error {
	if !errors.Is(err, context.DeadlineExceeded) || len(r.projector().Status().Paused) > 0 {
		return s.wait.problem(ctx, r.projector(), goal{}, goal{projector: r.projector()}.check(r.projector()), pos, err)
	}
	if shown == 0 {
		return pos.problem(route.CodeTokenNotReached, "view %s has had no document %q with a version of its row in time", r.name(), in.ID).RetryAfter(time.Second)
	}
	return pos.problem(route.CodeTokenNotReached, "document %q of view %s has not reached version %d of its row in time; it shows %d", in.ID, r.name(), in.MinRow, shown).
		RetryAfter(time.Second)
}

// rowVersion returns the number in a field of a document; 0 if the field is missing.
func rowVersion(body []byte, field string) int64 {
	var fields map[string]json.RawMessage
	if json.Unmarshal(body, &fields) != nil {
		return 0 // no document, which has no version
	}
	n, err := strconv.ParseInt(string(fields[field]), 10, 64)
	if err != nil {
		return 0
	}
	return n
}
