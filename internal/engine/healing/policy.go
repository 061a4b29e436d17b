// Package healing derives from the configuration which repairs a daemon makes after a migration or a gap.
package healing

import (
	"github.com/lanternist/lanternist/config"
)

// Policy has every decision that source.schema_change and source.on_gap make for the whole deployment. Whether a change
// of one table pauses its views is config.Source.Halts.
type Policy struct {
	FollowsNames      bool // a name in the files still means its table or column after a rename
	AdoptsTables      bool // new tables that source.tables includes are captured, such as those of a new tenant
	ContinuesInPlace  bool // a generation continues after a migration if its documents can
	AwaitsMigrations  bool // files may name tables and columns that a later migration adds
	KeepsClaims       bool // claims outlast a dropped table for access.max_staleness
	PausesUncorrected bool // a view pauses if the rebuild for a corrected comparison is refused

	OutlastsSource bool // the daemon runs on while its source is away, has a gap, or is another database
	OutlastsState  bool // the same holds for the database of its journal, which may go back
	RepairsSinks   bool // a generation that has lost writes or missed changes is repaired, and is read meanwhile
	AcceptsGaps    bool // without a person
}

// Of returns the policy of a configuration.
func Of(cfg *config.Config) Policy {
	follows, waits := cfg.Source.Follows(), cfg.Source.Waits()
	return Policy{
		FollowsNames: follows, AdoptsTables: follows, ContinuesInPlace: follows,
		AwaitsMigrations: follows, KeepsClaims: follows, PausesUncorrected: follows,
		OutlastsSource: waits, OutlastsState: waits, RepairsSinks: waits, AcceptsGaps: cfg.Source.Recovers(),
	}
}
