package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/deadletter"
)

const (
	kindRedrive    = "redrive"
	kindDiscard    = "discard"
	lettersSubject = "dead letters"
	redrivePath    = "/v1/deadletters/redrive"
	discardPath    = "/v1/deadletters/discard"
)

// lettersListedMax is how many letters of each projector are listed at most.
const lettersListedMax = 20

type lettersWorkOutput struct {
	Status   int
	Location string `header:"Location" doc:"Where to read the progress."`
	Body     wire.LettersWork
}

type discardOneOutput struct{}

func (s *letterRoutes) registerLetterWork(api huma.API) {
	redrive := route.Start("redrive-deadletters", redrivePath, "dead letters", "Try dead letters again, in the order of their offsets", 404, 409, 422)
	redrive.Metadata = map[string]any{route.EmptyRefused: true}
	huma.Register(api, redrive, s.startRedrive)
	huma.Register(api, route.Get("get-redrive", redrivePath, "dead letters", "Read the progress of the latest redrive", 404),
		func(context.Context, *struct{}) (*lettersWorkOutput, error) { return s.getLetterWork(kindRedrive) })
	one := route.Start("redrive-deadletter", "/v1/deadletters/{id}/redrive", "dead letters", "Try one dead letter again", 404, 409, 422)
	huma.Register(api, one, func(ctx context.Context, in *redriveOneInput) (*lettersWorkOutput, error) {
		return s.startRedrive(ctx, &chooseInput{ID: in.ID, DryRun: in.DryRun})
	})
	discard := route.Get("discard-deadletters", "/v1/deadletters", "dead letters", "Discard dead letters, without a change to the documents in the sink", 404, 409, 422)
	discard.Method, discard.DefaultStatus = http.MethodDelete, http.StatusAccepted
	discard.Metadata = map[string]any{route.EmptyRefused: true}
	huma.Register(api, discard, s.startDiscard)
	huma.Register(api, route.Get("get-discard", discardPath, "dead letters", "Read the progress of the latest discard", 404),
		func(context.Context, *struct{}) (*lettersWorkOutput, error) { return s.getLetterWork(kindDiscard) })
	discardOne := route.Get("discard-deadletter", "/v1/deadletters/{id}", "dead letters", "Discard one dead letter", 404)
	discardOne.Method, discardOne.DefaultStatus = http.MethodDelete, http.StatusNoContent
	huma.Register(api, discardOne, func(ctx context.Context, in *LetterInput) (*discardOneOutput, error) {
		ok, err := s.letters.Discard(ctx, in.ID)
		switch {
		case err != nil:
			return nil, s.lettersProblem(err)
		case !ok:
			return nil, noLetter(in.ID)
		}
		s.log.Info("dead letter discarded", "id", in.ID)
		return &discardOneOutput{}, nil
	})
}

type redriveOneInput struct {
	LetterInput
	DryRun bool `query:"dry_run" doc:"Only report what would be done."`
}

func (s *letterRoutes) startRedrive(ctx context.Context, in *chooseInput) (*lettersWorkOutput, error) {
	f, err := s.choose(ctx, in)
	if err != nil {
		return nil, err
	}
	work, err := s.planLetters(ctx, kindRedrive, f)
	if err != nil {
		return nil, err
	}
	refused := slices.IndexFunc(work.Projectors, func(p wire.ProjectorsWork) bool { return p.Refusal != "" })
	if refused >= 0 && len(work.Projectors) == 1 && !in.DryRun {
		return nil, route.NewProblem(route.CodeConflict, "nothing was tried: %s", work.Projectors[refused].Refusal)
	}
	if in.DryRun {
		return &lettersWorkOutput{Status: http.StatusOK, Body: *work}, nil
	}
	return s.startLetters(*work, redrivePath, func(ctx context.Context, j *job) error { return s.redrive(ctx, j, f) })
}

func (s *letterRoutes) startDiscard(ctx context.Context, in *chooseInput) (*lettersWorkOutput, error) {
	f, err := s.choose(ctx, in)
	if err != nil {
		return nil, err
	}
	work, err := s.planLetters(ctx, kindDiscard, f)
	if err != nil {
		return nil, err
	}
	if in.DryRun {
		return &lettersWorkOutput{Status: http.StatusOK, Body: *work}, nil
	}
	if refused := slices.IndexFunc(work.Projectors, func(p wire.ProjectorsWork) bool { return p.Refusal != "" }); refused >= 0 {
		return nil, route.NewProblem(route.CodeConflict, "nothing was discarded: %s", work.Projectors[refused].Refusal)
	}
	return s.startLetters(*work, discardPath, func(ctx context.Context, j *job) error { return s.discard(ctx, j, f) })
}

func (s *letterRoutes) startLetters(work wire.LettersWork, path string, run func(context.Context, *job) error) (*lettersWorkOutput, error) {
	j, started := s.jobs.start(jobPlan{
		kind: work.Kind, subject: lettersSubject, besides: []string{kindRedrive, kindDiscard}, unit: "letters", detail: work, run: run,
	})
	if !started {
		return nil, route.NewProblem(route.CodeJobRunning, "dead letters are being redriven or discarded already; see %s and %s", redrivePath, discardPath)
	}
	return &lettersWorkOutput{Status: http.StatusAccepted, Location: path, Body: lettersState(j)}, nil
}

func (s *letterRoutes) getLetterWork(kind string) (*lettersWorkOutput, error) {
	j := s.jobs.get(kind, lettersSubject)
	if j == nil {
		return nil, route.NewProblem(route.CodeJobNotFound, "no %s was started since the daemon was started", kind)
	}
	return &lettersWorkOutput{Status: http.StatusOK, Body: lettersState(j)}, nil
}

func lettersState(j *job) wire.LettersWork {
	status, detail := j.snapshot()
	work := detail.(wire.LettersWork)
	work.State, work.Started, work.Finished, work.Error = string(status.State), status.Started, status.Finished, status.Error
	return work
}

// planLetters returns what would be done to the selected letters, in the order of the work.
func (s *letterRoutes) planLetters(ctx context.Context, kind string, f letterSelection) (*wire.LettersWork, error) {
	work := &wire.LettersWork{State: "planned", Kind: kind, Projectors: []wire.ProjectorsWork{}}
	err := f.list(ctx, s.letters, func(l deadletter.Letter) error {
		if n := len(work.Projectors); n == 0 || work.Projectors[n-1].Projector != l.Projector {
			p := wire.ProjectorsWork{Projector: l.Projector, Action: "removed; the sink keeps what it has", Offsets: []string{}, IDs: []string{}}
			if kind == kindRedrive {
				_, p.Action, p.Refusal = s.redriver(&l)
			} else if node := s.views.Holder(l.View); node != "" {
				p.Action = ""
				p.Refusal = fmt.Sprintf("view %s runs on node %s; discard its letters first: lanternist deadletters discard --view %s", l.View, node, l.View)
			}
			work.Projectors = append(work.Projectors, p)
		}
		p := &work.Projectors[len(work.Projectors)-1]
		if p.Letters++; p.Letters <= lettersListedMax {
			p.Offsets, p.IDs = append(p.Offsets, l.Offset.String()), append(p.IDs, l.ID)
		}
		work.Letters++
		return nil
	})
	if err != nil {
		return nil, s.lettersProblem(err)
	}
	if work.Letters == 0 && !f.All() {
		note := ""
		if !f.WithSent && f.View+f.DocumentID != "" {
			note = "; for those of a consumer, also name its projector"
		}
		return nil, route.NewProblem(route.CodeNotFound, "no dead letter matches the filter%s; see: lanternist deadletters list", note)
	}
	return work, nil
}

var ofGeneration = regexp.MustCompile(`^(.*)-g([0-9]+)$`)

// redriver returns the projector that can try a letter again, and what it does with the letter. If no
// projector can, refusal has the reason.
func (s *letterRoutes) redriver(l *deadletter.Letter) (r reads.Redriver, action, refusal string) {
	if node := s.views.Holder(l.View); node != "" {
		return nil, "", fmt.Sprintf("view %s runs on node %s; try its letters with: lanternist deadletters redrive --view %s", l.View, node, l.View)
	}
	p, err := s.views.Projector(l.Projector)
	if err == nil {
		if r := reads.RedriverOf(p); r != nil {
			if l.View == "" {
				return r, "delivered again, with the later events of its key that wait for it", ""
			}
			return r, "composed as the document is now, and written", ""
		}
	}
	discard := "discard its letters: lanternist deadletters discard --projector " + l.Projector
	if m := ofGeneration.FindStringSubmatch(l.Projector); m != nil {
		if _, err := s.views.Projector(m[1]); err == nil {
			return nil, "", fmt.Sprintf("generation %s of %s is not live: roll back to it to try its letters (lanternist rebuild --rollback %s), "+
				"or %s", m[2], m[1], l.View, discard)
		}
	}
	if refused, ok := errors.AsType[*route.Problem](err); ok && refused.Status != http.StatusNotFound {
		return nil, "", refused.Detail
	}
	if strings.HasPrefix(l.Projector, "relay.") || strings.HasPrefix(l.Projector, "queue.") {
		return nil, "", fmt.Sprintf("projector %s no longer exists; configure its consumer again, or %s", l.Projector, discard)
	}
	return nil, "", fmt.Sprintf("projector %s no longer exists, because its view, generation or process was removed; %s", l.Projector, discard)
}

// redriveBatch is how many letters are tried at once.
const redriveBatch = 100

// redrive tries the letters again, projector by projector, in the order of their offsets. Letters that are parked again
// meanwhile are not tried twice.
func (s *letterRoutes) redrive(ctx context.Context, j *job, f letterSelection) error {
	mark, damaged := s.letters.Mark(), 0
	parkedSince := map[string]int{} // by projector
	for {
		var some []deadletter.Letter
		err := f.list(ctx, s.letters, func(l deadletter.Letter) error {
			f.After = l.ID
			if l.Mark == mark {
				parkedSince[l.Projector]++
				return nil
			}
			if len(some) > 0 && some[0].Projector != l.Projector {
				f.After = some[len(some)-1].ID
				return errEnough
			}
			if l.Class == deadletter.Damaged {
				damaged++
			}
			if some = append(some, l); len(some) == redriveBatch {
				return errEnough
			}
			return nil
		})
		if err != nil && !errors.Is(err, errEnough) {
			return err
		}
		if len(some) == 0 {
			j.countReleased(parkedSince)
			return s.redriven(j, damaged)
		}
		r, _, refusal := s.redriver(&some[0])
		if refusal != "" {
			j.letters(some[0].Projector, 0, 0, refusal)
			continue
		}
		err = r.Redrive(ctx, some)
		done, left, counting := s.settled(ctx, some)
		if err != nil { // some of those that are left may not have been tried
			left = 0
		}
		j.letters(some[0].Projector, done, left, "")
		if errors.Is(err, projectors.ErrNotRunning) {
			err = fmt.Errorf("projector %s does not run, or has no live generation; its letters stay as they are; see: lanternist status", some[0].Projector)
		}
		if err := errors.Join(err, counting); err != nil {
			return err
		}
	}
}

var errEnough = errors.New("enough")

// settled counts the letters that are gone and those that are left. Damaged letters are always left, because their
// documents are unknown.
func (s *letterRoutes) settled(ctx context.Context, some []deadletter.Letter) (done, left int, err error) {
	for i := range some {
		if some[i].Class == deadletter.Damaged {
			left++
			continue
		}
		_, parked, err := s.letters.Parked(ctx, some[i].Projector, some[i].DocumentID)
		if err != nil {
			return done, left, err
		}
		if parked {
			left++
		} else {
			done++
		}
	}
	return done, left, nil
}

// countReleased counts as done the selected letters that were gone before the job reached them. This happens because a
// stream sends waiting letters together with the letter that blocks them.
func (j *job) countReleased(parkedSince map[string]int) {
	for _, p := range lettersState(j).Projectors {
		if gone := p.Letters - p.Done - p.Left - parkedSince[p.Projector]; gone > 0 && p.Refusal == "" {
			j.letters(p.Projector, gone, 0, "")
		}
	}
}

// redriven returns the result of a redrive: an error if letters are left that cannot be tried.
func (s *letterRoutes) redriven(j *job, damaged int) error {
	var refusals []string
	for _, p := range lettersState(j).Projectors {
		if p.Refusal != "" {
			refusals = append(refusals, p.Refusal)
		}
	}
	if damaged > 0 {
		refusals = append(refusals, fmt.Sprintf("%d are damaged, and it is no longer known which documents they belong to; discard them: "+
			"lanternist deadletters discard --class %s", damaged, deadletter.Damaged))
	}
	if len(refusals) > 0 {
		return errors.New(strings.Join(refusals, "\n"))
	}
	return nil
}

func (s *letterRoutes) discard(ctx context.Context, j *job, f letterSelection) error {
	total := lettersState(j).Letters
	n, err := s.letters.DiscardAll(ctx, f.Filter, f.inGroup, func(n int) {
		j.change(func(detail any) any {
			work := detail.(wire.LettersWork)
			work.Done = n
			return work
		})
		j.progress(int64(n), int64(max(n, total)))
	})
	s.log.Info("dead letters discarded", "letters", n)
	return err
}

// letters adds the result for some letters of a projector.
func (j *job) letters(projector string, done, left int, refusal string) {
	var tried, total int
	j.change(func(detail any) any {
		work := detail.(wire.LettersWork)
		work.Projectors = slices.Clone(work.Projectors)
		for i := range work.Projectors {
			if p := &work.Projectors[i]; p.Projector == projector {
				p.Done, p.Left, p.Refusal = p.Done+done, p.Left+left, refusal
			}
		}
		work.Done, work.Left = work.Done+done, work.Left+left
		tried, total = work.Done+work.Left, work.Letters
		return work
	})
	j.progress(int64(tried), int64(max(tried, total)))
}
