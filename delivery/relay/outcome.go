package relay

import (
	"context"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/projectors/sink"
)

// outcome is what Target.Send has returned.
type outcome struct {
	rejected []Rejected
	err      error
}

// errorOf returns the error of a message, or nil if it is stored.
func (o outcome) errorOf(index int) error {
	if i, found := slices.BinarySearchFunc(o.rejected, index, func(r Rejected, index int) int { return r.Index - index }); found {
		return o.rejected[i].Err
	}
	return o.err
}

// has reports whether the error of the call or of a message matches.
func (o outcome) has(matches func(error) bool) bool {
	if o.err != nil {
		return matches(o.err)
	}
	return slices.ContainsFunc(o.rejected, func(r Rejected) bool { return matches(r.Err) })
}

func (o outcome) hasClass(class sink.ErrorClass) bool {
	return o.has(func(err error) bool { return sink.Class(err) == class })
}

// annotated adds the text of a note to each error. The errors keep their classes.
func (o outcome) annotated(note error) outcome {
	return o.wrapped(func(err error) error { return fmt.Errorf("%w; %s", err, note.Error()) })
}

// wrapped passes each error through add.
func (o outcome) wrapped(add func(error) error) (result outcome) {
	if o.err != nil {
		return outcome{err: add(o.err)}
	}
	for _, r := range o.rejected {
		result.rejected = append(result.rejected, Rejected{r.Index, add(r.Err)})
	}
	return result
}

// repeat sends the messages that have failed to a target. It returns the new outcome of all messages, and whether the
// target has accepted any.
func (o outcome) repeat(ctx context.Context, target Target, messages []Message) (next outcome, accepted bool) {
	failed := messages
	if o.err == nil {
		failed = nil
		for _, r := range o.rejected {
			failed = append(failed, messages[r.Index])
		}
	}
	rejected, err := target.Send(ctx, failed)
	if err != nil {
		return outcome{err: err}, false
	}
	for _, r := range rejected {
		if o.err == nil {
			r.Index = o.rejected[r.Index].Index
		}
		next.rejected = append(next.rejected, r)
	}
	return next, len(rejected) < len(failed)
}
