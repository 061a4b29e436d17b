package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// asUser follows the name of an engine in the name of an end user's ranking.
const asUser = " user"

// ranking is what one caller found in one engine. Its lists have an element for each query.
type ranking struct {
	name  string
	ranks []int // of the first wanted hit, from 1; 0 if the page has none
	hits  [][]string
}

// measureRanks sends the generated queries of a catalogue to each engine.
func (s *session) measureRanks(ctx context.Context, out io.Writer) error {
	c, err := readCatalog(filepath.Join(s.data, productsFile))
	if err != nil {
		return err
	}
	queries, err := c.queries(s.count)
	if err != nil {
		return err
	}
	var all []ranking
	for _, engine := range s.engines {
		found, err := s.rankEngine(ctx, engine, c.products, queries)
		if err != nil {
			return fmt.Errorf("%s: %w", engine, err)
		}
		all = append(all, found...)
	}
	fmt.Fprintf(out, "%d products, %d queries of each kind\n", len(c.products), s.count)
	return errors.Join(printGrids(out, rankTables(all, s.count)...), rankDetails(all, queries).save(s.details))
}

// rankEngine returns a ranking for each caller of an engine.
func (s *session) rankEngine(ctx context.Context, engine string, products []product, queries []shopQuery) (all []ranking, err error) {
	if engine == meilisearch {
		return s.rankMeilisearch(ctx, products, queries)
	}
	err = s.withShop(ctx, engine, products, func(p shop) error {
		for _, caller := range []struct{ name, key string }{{engine, p.key}, {engine + asUser, p.userKey}} {
			r, err := rank(caller.name, queries, func(q shopQuery) ([]string, error) {
				a, err := p.search(ctx, caller.key, viewProducts, searchBox(q.text, q.kind.prefix, q.kind.popular))
				return a.ids(), err
			})
			if err != nil {
				return err
			}
			all = append(all, r)
		}
		return nil
	})
	return all, err
}

func rank(name string, queries []shopQuery, search func(shopQuery) (ids []string, err error)) (ranking, error) {
	r := ranking{name: name}
	for _, q := range queries {
		ids, err := search(q)
		if err != nil {
			return r, fmt.Errorf("search for %q as %s: %w", q.text, name, err)
		}
		r.hits = append(r.hits, ids)
		r.ranks = append(r.ranks, 1+slices.IndexFunc(ids, func(id string) bool { return slices.Contains(q.wanted, id) }))
	}
	return r, nil
}

// reciprocal returns the score of a query.
func (r ranking) reciprocal(query int) float64 {
	if r.ranks[query] == 0 {
		return 0
	}
	return 1 / float64(r.ranks[query])
}

// estimate returns the mean of count values that begin at an index, and its standard error. That of one value is NaN.
func estimate(from, count int, value func(int) float64) (mean, standardError float64) {
	var sum, squares float64
	for i := range count {
		v := value(from + i)
		sum, squares = sum+v, squares+v*v
	}
	n := float64(count)
	return sum / n, math.Sqrt(max(0, squares-sum*sum/n) / (n - 1) / n)
}

// rankTables returns the scores for count queries of each kind, and their differences. It compares an engine with
// Meilisearch, and an end user with the other caller of the same engine.
func rankTables(all []ranking, count int) []grid {
	kindName := func(row int) string { return kinds[row].name }
	scores, differences := make(grid, 1+len(kinds)), make(grid, 1+len(kinds))
	scores.add("mean reciprocal rank", kindName)
	differences.add("difference ± standard error", kindName)
	for _, r := range all {
		scores.add(r.name, func(row int) string {
			mean, _ := estimate(row*count, count, r.reciprocal)
			return fmt.Sprintf("%.3f", mean)
		})
		base, isUser := strings.CutSuffix(r.name, asUser)
		if !isUser {
			base = meilisearch
		}
		if i := slices.IndexFunc(all, func(other ranking) bool { return other.name == base }); i >= 0 && base != r.name {
			differences.add(r.name+" - "+base, func(row int) string {
				mean, spread := estimate(row*count, count, func(q int) float64 { return r.reciprocal(q) - all[i].reciprocal(q) })
				return fmt.Sprintf("%+.3f ± %.3f", mean, spread)
			})
		}
	}
	if len(all) == 1 {
		return []grid{scores}
	}
	return []grid{scores, differences}
}

// rankDetails returns a row for each query.
func rankDetails(all []ranking, queries []shopQuery) grid {
	g := grid{{"kind", "text", "prefix", "name", "wanted"}}
	for _, q := range queries {
		g = append(g, []string{q.kind.name, q.text, strconv.FormatBool(q.kind.prefix), q.name, strings.Join(q.wanted, ",")})
	}
	for _, r := range all {
		g.add(r.name, func(row int) string { return strconv.Itoa(r.ranks[row]) })
	}
	for _, r := range all {
		g.add(r.name+" hits", func(row int) string { return strings.Join(r.hits[row], ",") })
	}
	return g
}
