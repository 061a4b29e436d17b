package year

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// kind is a kind of event. A plus in its name joins events that overlap.
type kind struct {
	cause  func(*world) error
	weight int // how often it is among 100 events; 0 if it has fixed places
	// restarts: it ends daemons. promotes: it begins a timeline. dropsSlot: it can lose the slot within a timeline.
	restarts, promotes, dropsSlot bool
}

var kinds = map[string]kind{
	"switchover":        {cause: (*world).switchover, weight: 3, promotes: true},
	"failover":          {cause: (*world).failover, weight: 2, promotes: true},
	"postgres-restart":  {cause: (*world).restartPostgres, weight: 1, dropsSlot: true},
	"invalidated-slot":  {cause: invalidateSlot(), weight: 2, dropsSlot: true},
	"restore":           {cause: restore(), weight: 2, promotes: true},
	"upgrade":           {cause: (*world).upgrade},
	"password":          {cause: (*world).changePassword, weight: 8},
	"migration":         {cause: (*world).migrate, weight: 15},
	"dropped-partition": {cause: (*world).rotatePartitions, weight: 12},
	"tenant":            {cause: (*world).addTenant, weight: 8},
	"redis-failover":    {cause: (*world).failRedis, weight: 6},
	"lost-disk":         {cause: (*world).loseDisk, weight: 4, restarts: true},
	"rolling-restart":   {cause: (*world).restartNodes, weight: 4, restarts: true},
	"other-database":    {cause: mislead(true), weight: 2},
	"empty-database":    {cause: mislead(false)},

	"invalidated-slot+migration": {cause: invalidateSlot((*world).migrate), weight: 2, dropsSlot: true},
	"invalidated-slot+tenant":    {cause: invalidateSlot((*world).addTenant), weight: 1, dropsSlot: true},
	"failover+migration":         {cause: migration(inFailover), weight: 2, promotes: true},
	"failover+exclusion":         {cause: exclusion(inFailover), weight: 2, promotes: true},
	"restore+migration":          {cause: migration(inRestore), weight: 1, promotes: true},
	"restore+exclusion":          {cause: exclusion(inRestore), weight: 1, promotes: true},
	"switchover+migration":       {cause: migration(inSwitchover), weight: 2, promotes: true},
	"switchover+exclusion":       {cause: exclusion(inSwitchover), weight: 1, promotes: true},
	"postgres-restart+migration": {cause: migration(inRestart), weight: 1, dropsSlot: true},
	"postgres-restart+exclusion": {cause: exclusion(inRestart), weight: 1, dropsSlot: true},
	"restore+dropped-partition":  {cause: restore((*world).rotatePartitions), weight: 1, promotes: true},
	"failover+redis-failover":    {cause: together((*world).failover, (*world).failRedis), weight: 2, promotes: true},
	"switchover+password":        {cause: together((*world).switchover, (*world).changePassword), weight: 2, promotes: true},
	"lost-disk+redis-failover":   {cause: together((*world).loseDisk, (*world).failRedis), weight: 2, restarts: true},
	"switchover+rolling-restart": {
		cause: together((*world).switchover, (*world).restartNodes), weight: 2, promotes: true, restarts: true,
	},

	"failover+blocked-journal":         {cause: blockedJournal(inFailover), weight: 1, promotes: true},
	"restore+blocked-journal":          {cause: blockedJournal(inRestore), weight: 1, promotes: true},
	"switchover+blocked-journal":       {cause: blockedJournal(inSwitchover), weight: 1, promotes: true},
	"postgres-restart+blocked-journal": {cause: blockedJournal(inRestart), weight: 1, dropsSlot: true},
}

// slotLosses is how often a plan loses the slot on one timeline. The daemon pauses longer after each loss, and leaves
// the sixth of a day to a person.
const slotLosses = 2

// beforeMeasuring precedes both measurements of resources, because the size of a pool depends on the last event. It
// restarts no server, so leaked connections stay visible.
const beforeMeasuring = "empty-database"

// randomPlan returns n events. A restart would hide a leak, so no node restarts in the first tenth or second half.
func randomPlan(random *rand.Rand, n int) []string {
	var deck, plan []string
	losses := 0
	for i := 0; i < n; i = len(plan) {
		if i == n*4/10 || i == n*7/10 {
			plan = append(plan, "upgrade")
			continue
		}
		if i == (n-1)/10 || i == n-1 {
			plan = append(plan, beforeMeasuring)
			continue
		}
		restarts := len(slices.DeleteFunc(slices.Clone(deck), func(name string) bool { return !kinds[name].restarts }))
		restart := i >= n/10 && i < n/2 && restarts > 0 && random.IntN(n/2-i) <= restarts
		next := slices.IndexFunc(deck, func(name string) bool {
			return kinds[name].restarts == restart && (!kinds[name].dropsSlot || losses < slotLosses)
		})
		if next < 0 {
			deck = append(deck, shuffledKinds(random)...)
			continue
		}
		if k := kinds[deck[next]]; k.promotes {
			losses = 0
		} else if k.dropsSlot {
			losses++
		}
		plan = append(plan, deck[next])
		deck = slices.Delete(deck, next, next+1)
	}
	return plan
}

func shuffledKinds(random *rand.Rand) (deck []string) {
	for _, name := range slices.Sorted(maps.Keys(kinds)) {
		deck = append(deck, slices.Repeat([]string{name}, kinds[name].weight)...)
	}
	random.Shuffle(len(deck), func(i, j int) { deck[i], deck[j] = deck[j], deck[i] })
	return deck
}

func checkPlan(plan []string) error {
	for _, name := range plan {
		if kinds[name].cause == nil {
			return fmt.Errorf("KINDS has %q, want some of %q", name, slices.Sorted(maps.Keys(kinds)))
		}
	}
	return nil
}

func TestPlanHasEveryKind(t *testing.T) {
	for seed := range uint64(8) {
		plan := randomPlan(rand.New(rand.NewPCG(seed, 0)), fullYear)
		for name, k := range kinds {
			if !slices.Contains(plan, name) {
				t.Errorf("seed %d has no %s", seed, name)
			}
			if k.restarts && slices.Contains(plan[fullYear/2:], name) {
				t.Errorf("seed %d has %s in its second half", seed, name)
			}
		}
	}
}
