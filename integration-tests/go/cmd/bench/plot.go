package main

import (
	"fmt"
	"math"
	"os"
	"strings"
)

// The plot's dimensions, in pixels.
const (
	plotWidth   = 760
	panelTop    = 56
	panelHeight = 150
	panelGap    = 50
	plotLeft    = 56
	plotRight   = 16
	plotPoints  = 120 // the maximum number of points per line
	plotLowest  = 0.1 // the lowest value on a logarithmic axis
)

// lineColors are distinguishable by colour-blind readers, on both light and dark backgrounds.
var lineColors = []string{"#3b82c4", "#e08a00", "#009e73", "#cc79a7", "#d55e00"}

// panel is one chart within the plot, showing a single metric over time.
type panel struct {
	title     string
	logarithm bool
	of        func(moment) float64
}

var (
	soakPanels = []panel{
		{"resident memory, MiB", false, func(m moment) float64 { return m.memory }},
		{"longest answer to an update, ms", true, func(m moment) float64 { return m.Updates.MaxMs }},
	}
	clusterPanels = []panel{
		{"anonymous memory, MiB", false, func(m moment) float64 { return m.anonymous }},
		{"longest answer to a write, ms", false, func(m moment) float64 { return m.Updates.MaxMs }},
	}
)

// beginSVG writes the header of an SVG image, with colours for light and dark themes.
func beginSVG(b *strings.Builder, height int) {
	fmt.Fprintf(b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12">
<style>
.paper { fill: #ffffff } text { fill: #1f2328 } .grid { stroke: #d1d9e0 } .line { fill: none; stroke-width: 1.8; stroke-linejoin: round }
@media (prefers-color-scheme: dark) { .paper { fill: #0d1117 } text { fill: #e6edf3 } .grid { stroke: #3d444d } }
</style>
<rect class="paper" width="100%%" height="100%%"/>
`, plotWidth, height)
}

// plot returns an SVG image of the measurements over time.
func plot(panels []panel, histories []*history) string {
	var b strings.Builder
	height := panelTop + len(panels)*(panelHeight+panelGap)
	beginSVG(&b, height)
	x := plotLeft
	for i, h := range histories {
		fmt.Fprintf(&b, `<path class="line" stroke="%s" d="M%d 16h22"/><text x="%d" y="20">%s</text>`+"\n", lineColors[i%len(lineColors)], x, x+28, h.name)
		x += max(130, 40+7*len(h.name))
	}
	for i, p := range panels {
		p.draw(&b, histories, float64(panelTop+i*(panelHeight+panelGap)))
	}
	b.WriteString("</svg>\n")
	return b.String()
}

// plotFiles draws the result files of several runs in one plot.
func plotFiles(paths []string, out string) error {
	histories, err := readHistories(paths)
	if err != nil {
		return err
	}
	return os.WriteFile(out, []byte(plot(soakPanels, histories)), 0o644)
}

func (p panel) draw(b *strings.Builder, histories []*history, top float64) {
	low, high, end := 1.0, 1.0, 1.0/60
	for _, h := range histories {
		for _, m := range h.moments {
			low, high, end = min(low, p.of(m)), max(high, p.of(m)), max(end, m.Seconds/60)
		}
	}
	marks := even(high)
	if p.logarithm {
		marks = powers(low, high)
	}
	bottom, ceiling := p.scale(marks[0]), p.scale(marks[len(marks)-1])
	y := func(n float64) float64 { return top + panelHeight*(1-(p.scale(n)-bottom)/(ceiling-bottom)) }
	x := func(minute float64) float64 { return plotLeft + (plotWidth-plotLeft-plotRight)*minute/end }
	fmt.Fprintf(b, `<text x="%d" y="%.0f">%s</text>`+"\n", plotLeft, top-9, p.title)
	for _, mark := range marks {
		fmt.Fprintf(b, `<path class="grid" d="M%d %.1fH%d"/><text x="%d" y="%.1f" text-anchor="end">%.4g</text>`+"\n",
			plotLeft, y(mark), plotWidth-plotRight, plotLeft-6, y(mark)+4, mark)
	}
	minutes := even(end)
	for _, minute := range minutes {
		if minute <= end {
			fmt.Fprintf(b, `<text x="%.1f" y="%.0f" text-anchor="middle">%.4g%s</text>`+"\n", x(minute), top+panelHeight+17, minute,
				map[bool]string{true: " min"}[minute == minutes[1]])
		}
	}
	if len(histories) > 0 { // events occur at roughly the same times for all systems
		for _, m := range histories[0].marks {
			at := x(m.begin.Sub(histories[0].start).Minutes())
			fmt.Fprintf(b, `<path class="grid" stroke-dasharray="4 3" d="M%.1f %.0fv%d"/><text x="%.1f" y="%.0f" font-size="10">%s</text>`+"\n",
				at, top, panelHeight, at+3, top+panelHeight-4, m.name)
		}
	}
	for i, h := range histories {
		fmt.Fprintf(b, `<path class="line" stroke="%s" d="`, lineColors[i%len(lineColors)])
		command := "M"
		for _, m := range p.thin(h.moments) {
			fmt.Fprintf(b, "%s%.1f %.1f", command, x(m[0]), y(m[1]))
			command = "L"
		}
		b.WriteString("\"/>\n")
	}
}

func (p panel) scale(n float64) float64 {
	if p.logarithm {
		return math.Log10(max(n, plotLowest))
	}
	return n
}

// thin downsamples the data to at most plotPoints (minute, value) pairs, keeping the largest value
// in each bucket.
func (p panel) thin(moments []moment) [][2]float64 {
	var points [][2]float64
	step := len(moments)/plotPoints + 1
	for i, m := range moments {
		if i%step == 0 {
			points = append(points, [2]float64{})
		}
		last := &points[len(points)-1]
		last[0], last[1] = m.Seconds/60, max(last[1], p.of(m))
	}
	return points
}

// even returns the tick marks of a linear axis from 0 to at least high. There are at most eight, in
// steps of 1, 2 or 5 times a power of ten.
func even(high float64) []float64 {
	step := math.Pow(10, math.Floor(math.Log10(high))-1)
	for _, factor := range []float64{2, 5, 10, 20} {
		if high/step > 7 {
			step = math.Pow(10, math.Floor(math.Log10(high))-1) * factor
		}
	}
	var marks []float64
	for n := range int(math.Ceil(high/step)) + 1 {
		marks = append(marks, float64(n)*step)
	}
	return marks
}

// powers returns the powers of ten that span the range from low to high.
func powers(low, high float64) []float64 {
	var marks []float64
	first := int(math.Floor(math.Log10(max(low, plotLowest))))
	for n := first; n <= max(first+1, int(math.Ceil(math.Log10(high)))); n++ {
		marks = append(marks, math.Pow10(n))
	}
	return marks
}
