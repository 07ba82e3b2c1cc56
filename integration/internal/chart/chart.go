// Package chart draws the measurements of benchmarks and of the soak test as SVG.
package chart

import (
	"bytes"
	"fmt"
	"html"
	"math"
	"strconv"
)

// Sizes in pixels.
const (
	plotWidth   = 560
	legendWidth = 220
	lineHeight  = 18
	charWidth   = 6.5
)

// Panel is one plot with its legend.
type Panel struct {
	Title  string
	Height float64 // of the plot, in pixels
	X, Y   Axis
	Series []Series
	Shaded float64 // the value of X below which the background is gray
}

// Series is a line, or separate marks.
type Series struct {
	Name   string
	Points []Point
	Marks  bool
}

// Point is one measurement.
type Point struct{ X, Y float64 }

// Axis maps values to positions.
type Axis struct {
	label    string
	from, to float64
	log      bool
	ticks    []tick
}

type tick struct {
	value float64
	label string
}

func number(value float64) tick { return tick{value, strconv.FormatFloat(value, 'f', -1, 32)} }

// Linear returns an axis from 0 to a positive value.
func Linear(label string, to float64) Axis {
	a := Axis{label: label, to: to}
	step := math.Pow(10, math.Floor(math.Log10(to)))
	if to < 3*step {
		step /= 2
	}
	for n := 0.0; n*step <= to; n++ {
		a.ticks = append(a.ticks, number(n*step))
	}
	return a
}

// Log returns a logarithmic axis between the powers of ten that enclose two positive values.
func Log(label string, from, to float64) Axis {
	first, last := int(math.Floor(math.Log10(from))), int(math.Ceil(math.Log10(to)))
	a := Axis{label: label, from: math.Pow10(first), to: math.Pow10(last), log: true}
	for n := first; n <= last; n++ {
		a.ticks = append(a.ticks, number(math.Pow10(n)))
	}
	return a
}

// Rows returns a vertical axis on which value n is the row labels[n], counted from the top.
func Rows(labels []string) Axis {
	a := Axis{from: float64(len(labels)) - 0.5, to: -0.5}
	for n, label := range labels {
		a.ticks = append(a.ticks, tick{float64(n), label})
	}
	return a
}

// share returns the position of a value, from 0 to 1.
func (a Axis) share(value float64) float64 {
	if a.log {
		return math.Log(value/a.from) / math.Log(a.to/a.from)
	}
	return (value - a.from) / (a.to - a.from)
}

// SVG draws the panels below each other.
func SVG(panels ...Panel) []byte {
	c := new(canvas)
	for _, p := range panels {
		for _, t := range p.Y.ticks {
			c.left = max(c.left, 2*lineHeight+charWidth*float64(len(t.label)))
		}
	}
	for _, p := range panels {
		c.draw(p)
	}
	return fmt.Appendf(nil, `<svg xmlns="http://www.w3.org/2000/svg" width="%.0f" height="%.0f" font-family="sans-serif" font-size="12">
<rect width="100%%" height="100%%" fill="white"/>
%s</svg>
`, c.left+plotWidth+legendWidth, c.bottom, c.body.Bytes())
}

type canvas struct {
	body         bytes.Buffer
	left, bottom float64
}

func (c *canvas) element(format string, args ...any) { fmt.Fprintf(&c.body, format+"\n", args...) }

func (c *canvas) text(x, y float64, anchor, color, text string) {
	if text != "" {
		c.element(`<text x="%.1f" y="%.1f" text-anchor=%q fill=%q>%s</text>`, x, y+4, anchor, color, html.EscapeString(text))
	}
}

// draw adds a panel at the bottom.
func (c *canvas) draw(p Panel) {
	top := c.bottom + 2*lineHeight
	bottom, middle, right := top+p.Height, c.left+plotWidth/2, c.left+plotWidth
	c.bottom = bottom + 3*lineHeight
	x := func(value float64) float64 { return c.left + plotWidth*p.X.share(value) }
	y := func(value float64) float64 { return bottom - p.Height*p.Y.share(value) }

	if p.Shaded > 0 {
		c.element(`<path d="M%.1f %.1fH%.1fV%.1fH%.1fz" fill="#eee"/>`, c.left, top, x(p.Shaded), bottom, c.left)
	}
	c.text(middle, top-lineHeight, "middle", "black", p.Title)
	c.text(lineHeight, top-lineHeight, "start", "black", p.Y.label)
	c.text(middle, bottom+2*lineHeight, "middle", "black", p.X.label)
	for _, t := range p.X.ticks {
		c.element(`<path d="M%.1f %.1fV%.1f" stroke="#ccc"/>`, x(t.value), top, bottom)
		c.text(x(t.value), bottom+lineHeight, "middle", "black", t.label)
	}
	for _, t := range p.Y.ticks {
		c.element(`<path d="M%.1f %.1fH%.1f" stroke="#ccc"/>`, c.left, y(t.value), right)
		c.text(c.left-charWidth, y(t.value), "end", "black", t.label)
	}

	colors := []string{"#d55e00", "#0072b2", "#009e73", "#cc79a7", "#e69f00", "#333"}
	marks := []string{"●", "■", "▲"}
	for n, s := range p.Series {
		color, symbol := colors[n%len(colors)], "—"
		if s.Marks {
			symbol = marks[n%len(marks)]
			for _, point := range s.Points {
				c.text(x(point.X), y(point.Y), "middle", color, symbol)
			}
		} else {
			var line []byte
			for _, point := range s.Points {
				line = fmt.Appendf(line, "%.1f,%.1f ", x(point.X), y(point.Y))
			}
			c.element(`<polyline points="%s" fill="none" stroke=%q stroke-width="1.5"/>`, line, color)
		}
		row := top + lineHeight*float64(n)
		c.text(right+lineHeight, row, "start", color, symbol)
		c.text(right+2*lineHeight, row, "start", color, s.Name)
	}
}
