package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"
)

// typedMax is how many characters of a name are typed.
const typedMax = 16

// lengths are the rows of a table of times: the least and the most typed characters.
var lengths = [][2]int{{1, 1}, {2, 2}, {3, 3}, {4, 6}, {7, 10}, {11, typedMax}, {1, typedMax}}

// variant is what a search page requests beside the text.
type variant struct {
	name          string
	facets, boost bool
}

var variants = []variant{{"plain", false, false}, {"facets", true, false}, {"boost", false, true}, {"facets and boost", true, true}}

// keystroke is one search.
type keystroke struct {
	variant
	text string
}

// measureKeystrokes types the same names into each engine.
func (s *session) measureKeystrokes(ctx context.Context, out io.Writer) error {
	c, err := readCatalog(filepath.Join(s.data, productsFile))
	if err != nil {
		return err
	}
	products, strokes := c.enlarge(s.keystrokes), s.typeNames(c, rand.New(rand.NewPCG(3, 0)), s.count)
	details := grid{{"variant", "text"}}
	for _, k := range strokes {
		details = append(details, []string{k.name, k.text})
	}
	times := make([][]float64, len(s.engines))
	for i, engine := range s.engines {
		var totals []int
		if err := s.withShop(ctx, engine, products, func(p shop) (err error) {
			if err := s.warmUp(ctx, p, engine, c); err != nil {
				return err
			}
			times[i], totals, err = p.send(ctx, strokes)
			return err
		}); err != nil {
			return fmt.Errorf("%s: %w", engine, err)
		}
		details.add(engine+" ms", func(row int) string { return fmt.Sprintf("%.1f", times[i][row]) })
		details.add(engine+" total", func(row int) string { return strconv.Itoa(totals[row]) })
	}
	var tables []grid
	for _, v := range s.variants() {
		tables = append(tables, timeTable(v, strokes, s.engines, times))
	}
	fmt.Fprintf(out, "%d products, %d names; median (95th percentile) in milliseconds\n", len(products), s.count)
	return errors.Join(printGrids(out, tables...), details.save(s.details))
}

func (o options) variants() []variant {
	return slices.DeleteFunc(slices.Clone(variants), func(v variant) bool { return v.boost && !o.boost })
}

// typeNames draws products by their sales, and returns the keystrokes of their names in each variant.
func (o options) typeNames(c *catalog, random *rand.Rand, count int) (strokes []keystroke) {
	for range count {
		name := []rune(typedName(c.drawSold(random).Name))
		for _, v := range o.variants() {
			for i := range min(len(name), typedMax) {
				strokes = append(strokes, keystroke{v, string(name[:i+1])})
			}
		}
	}
	return strokes
}

// warmUp types another sample of names, so that the engine fills its caches and a JVM compiles the searches.
func (s *session) warmUp(ctx context.Context, p shop, engine string, c *catalog) error {
	length, random, sent := s.warm, rand.New(rand.NewPCG(4, 0)), 0
	if engine == postgres {
		length /= 6
	}
	for began := time.Now(); time.Since(began) < length; {
		times, _, err := p.send(ctx, s.typeNames(c, random, 1))
		if err != nil {
			return err
		}
		sent += len(times)
	}
	fmt.Fprintf(s.progress, "%s: warmed up with %d searches\n", engine, sent)
	return nil
}

// send sends one search after the other, and returns the milliseconds and the total of each.
func (p shop) send(ctx context.Context, strokes []keystroke) (times []float64, totals []int, err error) {
	for _, k := range strokes {
		query := searchBox(k.text, true, k.boost)
		if k.facets {
			query.Set("facets", "category,brand")
		}
		began := time.Now()
		a, err := p.search(ctx, p.key, viewProducts, query)
		if err != nil {
			return nil, nil, fmt.Errorf("search with %s: %w", query.Encode(), err)
		}
		times, totals = append(times, 1000*time.Since(began).Seconds()), append(totals, a.Total)
	}
	return times, totals, nil
}

// timeTable summarizes a variant. times has the milliseconds by engine and keystroke. A ratio compares the first
// engine with another one for the same keystroke.
func timeTable(v variant, strokes []keystroke, engines []string, times [][]float64) grid {
	g := make(grid, 1+len(lengths))
	g.add(v.name+": characters", func(row int) string { return fmt.Sprintf("%d to %d", lengths[row][0], lengths[row][1]) })
	summarize := func(title string, value func(stroke int) float64) {
		g.add(title, func(row int) string {
			var values []float64
			for i, k := range strokes {
				if n := utf8.RuneCountInString(k.text); k.variant == v && lengths[row][0] <= n && n <= lengths[row][1] {
					values = append(values, value(i))
				}
			}
			if len(values) == 0 {
				return "-"
			}
			return fmt.Sprintf("%.1f (%.1f)", quantile(values, 0.5), quantile(values, 0.95))
		})
	}
	for e, engine := range engines {
		summarize(engine, func(i int) float64 { return times[e][i] })
		if e > 0 {
			summarize(engines[0]+" / "+engine, func(i int) float64 { return times[0][i] / times[e][i] })
		}
	}
	return g
}

// quantile sorts the values, and returns the lowest one that a share of them does not exceed.
func quantile(values []float64, share float64) float64 {
	slices.Sort(values)
	return values[int(math.Ceil(share*float64(len(values))))-1]
}
