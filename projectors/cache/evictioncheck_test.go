package cache

import "testing"

func TestHarmfulEvictions(t *testing.T) {
	report := func(server, policy string, keys int64) evictions {
		return evictions{Server: server, Policy: policy, Limited: true, Keys: keys}
	}
	for name, c := range map[string]struct {
		was, now evictions
		want     bool
	}{
		"upgrade":                   {evictions{}, report("a", "noeviction", 5), false},
		"upgrade while evicting":    {evictions{}, report("a", "allkeys-lru", 5), true},
		"before the generation":     {report("a", "noeviction", 5), report("a", "noeviction", 5), false},
		"restart":                   {report("a", "noeviction", 5), report("b", "noeviction", 0), false},
		"restart, then evictions":   {report("a", "noeviction", 5), report("b", "noeviction", 5), true},
		"corrected by a restart":    {report("a", "allkeys-lru", 0), report("b", "noeviction", 0), true},
		"volatile, nothing was set": {report("a", "volatile-lru", 5), report("a", "volatile-lru", 9), false},
	} {
		if got := c.now.harmfulSince(c.was, false); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
