package migrationgen

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// recipe is a migration or another step. It has one of the three functions. A function reports false, before it has
// changed anything, if it does not fit.
type recipe struct {
	name     string
	onSchema func(*model) bool
	onTable  func(*model, *table) bool
	onColumn func(*model, *table, *binding) bool
}

// recipes has the recipes by their kind.
var recipes = map[string][]recipe{
	"columns": columnRecipes, "keys": keyRecipes, "tables": tableRecipes, "types": typeRecipes,
	"partitions": partitionRecipes, "tenants": tenantRecipes, "frameworks": frameworkRecipes, daemonKind: daemonRecipes,
	sourceKind: sourceRecipes, usesKind: useRecipes,
}

const daemonKind = "daemon"

// selectRecipes returns the recipes that a word names: "all", a kind, or a recipe.
func selectRecipes(word string) (selected []recipe) {
	for _, kind := range slices.Sorted(maps.Keys(recipes)) {
		named := func(r recipe) bool {
			return word == "all" && kind != sourceKind && kind != usesKind || word == kind || word == r.name
		}
		selected = append(selected, filter(recipes[kind], named)...)
	}
	return selected
}

// Generate returns the sequence of a seed. kinds is "all", or kinds and recipes that are separated by commas. A word
// that begins with a minus removes its recipes again.
func Generate(seed uint64, kinds string) (Sequence, error) {
	var allowed []recipe
	for word := range strings.SplitSeq(kinds, ",") {
		name, remove := strings.CutPrefix(word, "-")
		selected := selectRecipes(name)
		switch {
		case len(selected) == 0:
			return Sequence{}, fmt.Errorf("%q is neither all, one of the kinds %v, nor one of the recipes %v", name,
				slices.Sorted(maps.Keys(recipes)), texts(selectRecipes("all"), func(r recipe) string { return r.name }))
		case remove:
			allowed = filter(allowed, func(r recipe) bool { return !r.in(selected) })
		default:
			allowed = append(allowed, selected...)
		}
	}
	random := rand.New(rand.NewPCG(seed, 0))
	for i := 0; i < attempts && len(allowed) > 0; i++ {
		if s := draw(random, allowed); len(s.steps) > 0 {
			return s, nil
		}
	}
	return Sequence{}, fmt.Errorf("no step of %q fits the schema", kinds)
}

// attempts limits the draws of something that may not fit.
const attempts = 100

func (r recipe) in(list []recipe) bool {
	return slices.ContainsFunc(list, func(other recipe) bool { return other.name == r.name })
}

func draw(random *rand.Rand, allowed []recipe) (s Sequence) {
	names := slices.Sorted(maps.Keys(definitions()))
	for _, i := range random.Perm(len(names))[:2+random.IntN(2)] {
		s.views = append(s.views, names[i])
	}
	s.options = filter(options, func(string) bool { return random.IntN(4) == 0 })
	disturbances := filter(allowed, func(r recipe) bool { return r.in(daemonRecipes) || r.in(sourceRecipes) })
	uses := filter(allowed, func(r recipe) bool { return r.in(useRecipes) })
	if len(uses) > 0 {
		s.options = append(s.options, Used)
	}
	m, length := newModel(s), 5+random.IntN(8)
	favorite := pick(random, m.tables...) // most faults need several migrations of one table
	for i := 0; i < attempts && len(s.steps) < length; i++ {
		r, t := pick(random, allowed...), pick(random, favorite, pick(random, m.tables...))
		if len(disturbances) > 0 && random.IntN(8) == 0 {
			r = pick(random, disturbances...)
		}
		if len(uses) > 0 && random.IntN(6) == 0 {
			r = pick(random, uses...)
		}
		if st := drawStep(random, r, t); m.run(st) {
			s.steps = append(s.steps, st)
		}
	}
	return s
}

func drawStep(random *rand.Rand, r recipe, t *table) step {
	s := step{recipe: r.name}
	if r.in(daemonRecipes) {
		return s
	}
	s.seed, s.flags = random.Uint64N(100), filter(flags, func(string) bool { return random.IntN(5) < 3 })
	switch {
	case r.onTable != nil:
		s.target = t.target()
	case r.onColumn != nil:
		s.target = t.target() + "." + pick(random, t.bindings...).first
	}
	return s
}

func pick[T any](random *rand.Rand, list ...T) T { return list[random.IntN(len(list))] }
