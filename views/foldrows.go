package views

import (
	"fmt"

	"github.com/lanternist/lanternist/internal/row"
)

// These repeat names of the packages folds and envelopes, which import this one.
const (
	firstFoldOID    = 1<<32 - 1<<16
	foldNamespace   = "folds"
	foldErrorColumn = "error"
)

// guardFold makes the object refuse the rows that a fold could not keep up to date. A view that uses the column "error"
// handles such rows itself. Call guardFold after all other slots are added.
func (o *object) guardFold() {
	_, used := o.slotNames[foldErrorColumn]
	if at := o.column(foldErrorColumn); at >= 0 && !used && o.group == nil && o.schema.OID >= firstFoldOID && o.schema.Namespace == foldNamespace {
		o.addSlot(at)
		o.guardsFold = true
	}
}

// declaredSlots returns the slots without that of guardFold, which is no part of the view's identity.
func (o *object) declaredSlots() []slot {
	if o.guardsFold {
		return o.slots[:len(o.slots)-1]
	}
	return o.slots
}

// checkFold returns an error that wraps ErrEvaluate if the values are those of a row that guardFold refuses.
func (c *Composer) checkFold(o *object, values []row.Value) error {
	if !o.guardsFold || len(values) == 0 || !values[len(values)-1].IsText() {
		return nil
	}
	return fmt.Errorf("%w: a row of %s has stopped at %s; correct the fold or the event", ErrEvaluate, o.schema.QualifiedName(), values[len(values)-1].Text)
}
