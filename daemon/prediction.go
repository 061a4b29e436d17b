package daemon

// Prediction is what a daemon does with one view when a change is deployed.
type Prediction struct {
	View   string `json:"view"`
	Edited bool   `json:"edited"` // the definition was added, changed or removed
	// Migration is the effect of the migration, while the daemon has the earlier files. It is nil for a new view.
	Migration *Effect `json:"migration,omitempty"`
	// Apply is the effect of the apply that follows. It is nil if the view runs, and the apply has nothing to do for it.
	Apply *Effect `json:"apply,omitempty"`
}

// Effect is the result of a migration or an apply for a view.
type Effect struct {
	Outcome Outcome  `json:"outcome"`
	Reasons []string `json:"reasons,omitempty"`
	Fix     string   `json:"fix,omitempty"`
	Tenants []string `json:"tenants,omitempty"` // that pause, unless the whole view does
	Halted  bool     `json:"halted,omitempty"`  // it pauses only because source.schema_change asks for that
}

// Is reports whether the effect, which may be nil, has an outcome.
func (e *Effect) Is(o Outcome) bool { return e != nil && e.Outcome == o }

// Outcome is the kind of an Effect.
type Outcome string

// The outcomes.
const (
	ViewContinues Outcome = "continues" // with its generations; documents may be written again
	ViewRebuilt   Outcome = "rebuilt"   // a generation is built in at least one sink
	ViewPauses    Outcome = "pauses"    // until a person acts
	ViewAdded     Outcome = "added"
	ViewRemoved   Outcome = "removed"
	ViewRefused   Outcome = "refused" // its file makes the apply fail
	ViewUnknown   Outcome = "unknown" // it did not fit the baseline, so the daemon must know names that the baseline lacks
)
