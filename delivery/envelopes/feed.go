package envelopes

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
)

// ErrUnfit is wrapped by the error for a change that a rule or an outbox cannot read since a migration. The same change
// can be translated after the declaration was corrected.
var ErrUnfit = errors.New("no longer fits its table")

// UnfitHint is the advice that accompanies ErrUnfit.
const UnfitHint = "correct the file, and run: lanternist apply"

// Feed translates events for one consumer. Unlike a Translator, it passes over no event of a wanted type. If one cannot
// be made, its envelope has a Failure, or the error wraps ErrUnfit. It is safe for concurrent use.
type Feed struct {
	*Translator
	wants func(eventType string) bool
}

// For returns the feed of a consumer of the wanted types.
func (t *Translator) For(wants func(eventType string) bool) Feed { return Feed{t, wants} }

// Append is Translator.Append for the consumer. Envelopes with a Failure come last.
func (f Feed) Append(ctx context.Context, dst []event.Envelope, ev *event.Event) ([]event.Envelope, error) {
	if f.isRecoveredChange(ev) {
		return dst, nil
	}
	return f.AppendWithRecovered(ctx, dst, ev)
}

// AppendWithRecovered is Translator.AppendWithRecovered for the consumer.
func (f Feed) AppendWithRecovered(ctx context.Context, dst []event.Envelope, ev *event.Event) ([]event.Envelope, error) {
	all, missed, err := f.appendWithFailures(ctx, dst, ev)
	if err != nil {
		return dst, err
	}
	for _, e := range missed {
		if errors.Is(e.Failure, ErrUnfit) && (e.Type == "" || f.wants(e.Type)) {
			return dst, e.Failure
		}
		if e.Type != "" && f.wants(e.Type) {
			e.Attribute(ev, f.source)
			e.Place.Index = len(all) - len(dst)
			all = append(all, e)
		}
	}
	return all, nil
}

// admitTimeout bounds the wait for the end of a transaction. The handler of the event then reports the error.
const admitTimeout = time.Second

// Admit is stream.Config.Admit. It refuses the changes for which Append returns ErrUnfit.
func (f Feed) Admit(ev *event.Event) error {
	if ev.Schema == nil {
		return nil
	}
	m := f.meaning(ev.Schema)
	if !m.partial && !slices.ContainsFunc(m.rules, func(r boundRule) bool { return len(r.rule.with) > 0 && f.wants(r.rule.Event) }) {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), admitTimeout)
	defer cancel()
	if _, err := f.Append(ctx, nil, ev); errors.Is(err, ErrUnfit) {
		return sink.Fatalf(UnfitHint, "%w", err)
	}
	return nil
}

// missedEvent returns the envelope of an event that could not be made. own is that of its change or message.
func missedEvent(own *event.Envelope, id, eventType string, cause error) event.Envelope {
	return event.Envelope{ID: id, Type: eventType, Version: 1, Subject: own.Subject, Key: own.Key, Data: []byte("null"), Failure: cause}
}
