package config

// Healing has every decision that source.schema_change and source.on_gap make for the whole deployment. Whether a change
// of one table pauses its views is config.Source.Halts.
type Healing struct {
	// Follows makes the deployment follow migrations. A name in the files still means its table or column after a
	// rename, and may name one that a later migration adds. New tables that source.tables includes are captured. A
	// generation continues if its documents can, and claims outlast a dropped table for access.max_staleness.
	Follows bool
	// AcceptsGaps makes the daemon accept gaps without a person.
	AcceptsGaps bool
}

// HealingOf returns the policy of a configuration.
func HealingOf(cfg *Config) Healing {
	return Healing{Follows: cfg.Source.Follows(), AcceptsGaps: cfg.Source.Recovers()}
}
