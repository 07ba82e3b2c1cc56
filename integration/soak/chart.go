package soak

import (
	"io"

	"rollcall/integration/internal/chart"
)

// writeChart draws a panel for each quantity as SVG, with a line for each node. The time before p is shaded.
func writeChart(w io.Writer, all []*series, p period) error {
	var panels []chart.Panel
	for _, q := range quantities() {
		panels = append(panels, drawPanel(q, all, p))
	}
	_, err := w.Write(chart.SVG(panels...))
	return err
}

func drawPanel(q quantity, all []*series, p period) chart.Panel {
	panel := chart.Panel{Title: q.name, Height: 150, Shaded: p.from.Minutes()}
	top := 1.0
	for _, s := range all {
		if s.quantity != q {
			continue
		}
		line := chart.Series{Name: s.node}
		if s.restarted {
			line.Name += ", restarted"
		}
		for _, x := range s.points {
			line.Points = append(line.Points, chart.Point{X: x.at.Minutes(), Y: x.value})
			top = max(top, 1.05*x.value)
		}
		panel.Series = append(panel.Series, line)
	}
	panel.X, panel.Y = chart.Linear("minutes; the warm-up is shaded", p.to.Minutes()), chart.Linear("", top)
	return panel
}
