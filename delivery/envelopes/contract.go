package envelopes

import "github.com/lanternist/lanternist/event"

// Keeps returns an error if an event may not be written: it breaks the contract of its type, or its type
// has none and Config.Strict is set. The error wraps contracts.ErrInvalid, or contracts.ErrUnknown when
// there is no such type or version. It uses the latest contracts.
func (t *Translator) Keeps(e *event.Envelope) error {
	if t = t.Latest(); t.strict && t.contracts != nil {
		return t.contracts.Validate(e)
	}
	return t.keeps(e)
}

// keeps returns an error if an event breaks the contract of its type. A type that is not declared has no contract.
func (t *Translator) keeps(e *event.Envelope) error {
	if t.contracts == nil || !t.contracts.Has(e.Type) {
		return nil
	}
	return t.contracts.Validate(e)
}

// noteContractProblem adds a problem to the metadata of an event that breaks its contract. Consumers still get the
// event, because it has happened.
func (t *Translator) noteContractProblem(e *event.Envelope, ev *event.Event) {
	if ev.After.HasErased() {
		return // erased values are missing, whatever the contract requires
	}
	if err := t.keeps(e); err != nil {
		t.problems.add(e, "event "+e.Type, err)
	}
}
