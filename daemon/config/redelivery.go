package config

import "cmp"

// FirstRedelivery returns the limit of the first pause after a worker has failed a message of a queue.
func (c *Config) FirstRedelivery(projector string) Duration {
	policy := c.Projectors.Policy(projector)
	return min(cmp.Or(c.Projectors.Overrides[projector].BackoffFirst, c.redelivery, policy.BackoffFirst), policy.BackoffMax)
}
