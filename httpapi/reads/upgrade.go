package reads

import (
	"errors"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views/query"
)

// upgradedProjector is a Projector whose live generation may be from an earlier version. A *projectors.Runner is one.
type upgradedProjector interface {
	Standing() projectors.Standing
}

// IsUnreadable reports whether the live generation of a projector cannot be read until an upgrade has replaced it.
func IsUnreadable(p Projector) bool {
	upgraded := traitsOf(p).upgraded
	return upgraded != nil && upgraded.Standing() == projectors.Unreadable
}

// upgradeProblem answers a read that must wait for the upgrade of a view. Every caller may see its text.
func upgradeProblem(p Projector) *route.Problem {
	upgrading := route.NewProblem(route.CodeViewBuilding, "view %s is being rebuilt for an upgrade of Lanternist", p.Status().View).RetryAfter(time.Second)
	if upgrading.Public = upgrading.Detail; IsUnreadable(p) {
		return upgrading
	}
	return upgrading.PassesWithin(reopenPatience) // the projector may soon find that the generation needs no upgrade
}

// checkSearchable returns a Problem if the sink of a view as of a moment answers only reads by id.
func checkSearchable(p Projector) error {
	f := traitsOf(p).frozen
	if f == nil {
		return nil
	}
	switch err := f.view.Unsearchable(); {
	case errors.Is(err, query.ErrUpgrading):
		return upgradeProblem(p)
	case err != nil:
		return f.refusal("searched since the upgrade (" + err.Error() + "), but only read by id")
	}
	return nil
}
