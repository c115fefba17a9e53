package main

import (
	"flag"
	"fmt"
	"html"
	"os"
	"slices"
	"strconv"
	"strings"
)

var barsOf = flag.String("bars", "", "draw the rates from the main table in this Markdown file as a bar chart, write it to -out and exit")

// barRows are the rows of the main table that the chart shows.
var barRows = []string{"create, 64 clients", "get, 64 clients", "list, pages of 500", "create, 1 client"}

// The chart's dimensions, in pixels.
const (
	barLeft   = 104
	barMax    = 210
	barStep   = 20
	barsTitle = 40
)

func barsFile(table, svg string) error {
	text, err := os.ReadFile(table)
	if err != nil {
		return err
	}
	chart, err := bars(string(text))
	if err != nil {
		return fmt.Errorf("%s: %w", table, err)
	}
	return os.WriteFile(svg, []byte(chart), 0o644)
}

// cellsOf finds the first row with the given title and returns its remaining cells.
func cellsOf(table, title string) []string {
	for line := range strings.Lines(table) {
		cells := strings.Split(strings.TrimSpace(line), "|")
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		if len(cells) > 3 && cells[1] == title {
			return cells[2 : len(cells)-1]
		}
	}
	return nil
}

// bars draws one panel for each of barRows, in two columns. Each panel has its own scale, starting
// at 0.
func bars(table string) (string, error) {
	systems := cellsOf(table, "")
	panel := barsTitle + len(systems)*barStep
	var b strings.Builder
	beginSVG(&b, (len(barRows)+1)/2*panel+16)
	for n, title := range barRows {
		var rates []float64
		for _, cell := range cellsOf(table, title) {
			text, _, _ := strings.Cut(cell, "/s")
			if rate, err := strconv.ParseFloat(text, 64); err == nil {
				rates = append(rates, rate)
			}
		}
		if len(rates) == 0 || len(rates) != len(systems) {
			return "", fmt.Errorf("row %q is missing a rate", title)
		}
		x, y := 12+n%2*plotWidth/2, n/2*panel+barsTitle
		fmt.Fprintf(&b, `<text x="%d" y="%d"><tspan font-weight="bold">%s</tspan> · per second, more is better</text>`+"\n", x, y-12, title)
		for i, system := range systems {
			color := "#8c959f"
			if strings.HasPrefix(system, "rowan") {
				color = lineColors[0]
			}
			top, width := y+i*barStep, barMax*rates[i]/slices.Max(rates)
			fmt.Fprintf(&b, `<text x="%d" y="%d">%s</text><rect x="%d" y="%d" width="%.1f" height="14" fill="%s"/><text x="%.1f" y="%d">%.0f</text>`+"\n",
				x, top+11, html.EscapeString(system), x+barLeft, top, width, color, float64(x+barLeft+6)+width, top+11, rates[i])
		}
	}
	return b.String() + "</svg>\n", nil
}
