package main

import (
	"cmp"
	"errors"
	"fmt"
	"html"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Positions and colours in a plot. The units are those of the image.
const (
	plotWidth, plotHeight       = 640, 360
	plotLeft, plotTop           = 70, 50
	plotRight, plotBottom       = plotWidth - 30, plotHeight - 60
	plotSteps                   = 4 // horizontal lines above the one at zero
	plotInk, plotPale, plotLine = "#24292f", "#d0d7de", "#0969da"
	plotLabelGap, plotTickGap   = 42, 18
)

// plot draws each measured axis of the result into a file in dir.
func (r *result) plot(dir string) error {
	var errs []error
	for _, a := range axes {
		var points []point
		for _, l := range r.Lines {
			if l.Axis == a.name && l.CPU > 0 {
				points = append(points, point{l.Across, a.value(l)})
			}
		}
		if len(points) > 1 {
			errs = append(errs, os.WriteFile(filepath.Join(dir, a.name+".svg"), a.draw(points), 0o644)) //nolint:gosec // to be published
		}
	}
	return errors.Join(errs...)
}

// point is one value. x is more than 0.
type point struct{ x, y float64 }

// draw returns an SVG image. Its horizontal axis is logarithmic, and its vertical axis begins at zero.
func (a axis) draw(points []point) []byte {
	slices.SortFunc(points, func(a, b point) int { return cmp.Compare(a.x, b.x) })
	first, last := math.Log(points[0].x), math.Log(points[len(points)-1].x)
	top := 0.0
	for _, p := range points {
		top = max(top, p.y)
	}
	step := roundStep(top / plotSteps)
	top = step * math.Ceil(top/step)
	across := func(x float64) float64 {
		return plotLeft + (math.Log(x)-first)/(last-first)*(plotRight-plotLeft)
	}
	up := func(y float64) float64 { return plotBottom - y/top*(plotBottom-plotTop) }

	var b strings.Builder
	text := func(x, y float64, anchor, s string) {
		fmt.Fprintf(&b, "<text x=\"%.1f\" y=\"%.1f\" text-anchor=\"%s\">%s</text>\n", x, y, anchor, html.EscapeString(s))
	}
	fmt.Fprintf(&b, "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" font-family=\"sans-serif\" font-size=\"13\" fill=\"%s\">\n", plotWidth, plotHeight, plotInk)
	fmt.Fprintf(&b, "<title>%s</title>\n<rect width=\"100%%\" height=\"100%%\" fill=\"white\"/>\n", html.EscapeString(a.title))
	text(plotLeft, plotTop-plotTickGap, "start", a.up)
	for y := 0.0; y <= top+step/2; y += step {
		fmt.Fprintf(&b, "<path d=\"M%d %.1fH%d\" stroke=\"%s\"/>\n", plotLeft, up(y), plotRight, plotPale)
		text(plotLeft-8, up(y)+4, "end", short(y))
	}
	var path strings.Builder
	for i, p := range points {
		command := "L"
		if i == 0 {
			command = "M"
		}
		fmt.Fprintf(&path, "%s%.1f %.1f", command, across(p.x), up(p.y))
		fmt.Fprintf(&b, "<circle cx=\"%.1f\" cy=\"%.1f\" r=\"3\" fill=\"%s\"/>\n", across(p.x), up(p.y), plotLine)
		text(across(p.x), plotBottom+plotTickGap, "middle", thousands(p.x))
	}
	fmt.Fprintf(&b, "<path d=\"%s\" fill=\"none\" stroke=\"%s\" stroke-width=\"2\"/>\n", path.String(), plotLine)
	text((plotLeft+plotRight)/2, plotBottom+plotLabelGap, "middle", a.across)
	b.WriteString("</svg>\n")
	return []byte(b.String())
}

// roundStep returns the smallest number that is at least v and is 1, 2 or 5 times a power of ten.
func roundStep(v float64) float64 {
	power := math.Pow(10, math.Floor(math.Log10(v)))
	for _, m := range []float64{1, 2, 5} {
		if m*power >= v {
			return m * power
		}
	}
	return 10 * power
}

// short returns a number with at most three digits, or as a whole number from 1000 on.
func short(v float64) string {
	if v >= 1000 {
		return thousands(v)
	}
	return fmt.Sprintf("%.3g", v)
}
