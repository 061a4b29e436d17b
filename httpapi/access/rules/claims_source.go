package rules

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views"
)

// ClaimsSource is a view from which claims can be composed now.
type ClaimsSource struct {
	View      *views.View       // the definition of the live generation; it may lack the fields that are no claims
	Declared  *views.Definition // the definition in the view's file, for which the rules were written
	Withheld  []string          // the tenants that are paused or gone, in order
	Projector string            // the projector whose tokens the leader confirms
	Version   string            // ClaimsVersionOf the leader's View; "" on the leader
	// Stored reads a document from the sink. It is set while the view is paused, and its last documents give the claims.
	Stored func(ctx context.Context, id string) ([]byte, error)
}

// ClaimsFinder returns the ClaimsSource of a view, or why the view gives no claims now. It must not block.
type ClaimsFinder func(view string) (ClaimsSource, error)

// ErrClaimsPending is wrapped by the error of a ClaimsFinder that will probably succeed within a moment.
var ErrClaimsPending = errors.New("its state is not known yet")

func (s ClaimsSource) equal(other ClaimsSource) bool {
	return s.View == other.View && s.Declared == other.Declared && slices.Equal(s.Withheld, other.Withheld) && (s.Stored == nil) == (other.Stored == nil)
}

// CheckField returns why a field cannot be a claim, for the callers of at least one tenant.
func (s ClaimsSource) CheckField(name string) error {
	return checkField(name, s.declaredFields(), s.View)
}

// declaredFields returns the fields that the live generation defines as the file does.
func (s ClaimsSource) declaredFields() []string {
	changed := ChangedFields(s.Declared, s.View.Declared())
	return slices.DeleteFunc(ClaimFields(s.View), func(name string) bool { return slices.Contains(changed, name) })
}

// checkField returns why a field of a view, or of a tenant's branch, cannot be a claim. part may be nil.
func checkField(name string, declared []string, part *views.View) error {
	if !slices.Contains(declared, name) {
		return fmt.Errorf("its live generation lacks the field %s, or defines it differently than its file", name)
	}
	if part == nil {
		return nil
	}
	if column := part.DroppedColumn(name); column != "" {
		return fmt.Errorf("its field %s shows the dropped column %s", name, column)
	}
	return nil
}

// ClaimsVersionOf identifies the documents that a view makes, and the columns that it reads.
func ClaimsVersionOf(v *views.View) string { return v.Hash() + "/" + v.Binding() }

// ClaimFields returns the fields of a view that can be claims.
func ClaimFields(v *views.View) (names []string) {
	for _, f := range v.Fields() {
		names = append(names, f.Name)
	}
	return names
}

// ChangedFields returns the top-level fields that differ between two definitions of a view, or that only one has. All
// fields differ if the definitions select other documents.
func ChangedFields(a, b *views.Definition) (names []string) {
	for _, path := range slices.Concat(a.Drift(b).Shown, b.Drift(a).Shown) {
		name, _, _ := strings.Cut(path, ".")
		names = append(names, name)
	}
	return names
}

// StoredClaimsID returns an id in the case and with the padding that documents have. Unlike a read by id, it accepts no other
// spelling of a number, because the subjects "07" and "7" are different users.
func StoredClaimsID(v *views.View, id string) string {
	if stored := v.StoredID(id); strings.EqualFold(strings.TrimRight(stored, " "), id) {
		return stored
	}
	return id
}
