package soak

import (
	"image/color"
	"io"
	"math"
	"strconv"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/plotutil"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgsvg"
)

// writeChart draws a panel for each quantity as SVG, with a line for each node. The time before p is shaded.
func writeChart(w io.Writer, all []*series, p period) error {
	var panels [][]*plot.Plot
	for _, q := range quantities() {
		panel, err := drawPanel(q, all, p)
		if err != nil {
			return err
		}
		panels = append(panels, []*plot.Plot{panel})
	}
	panels[len(panels)-1][0].X.Label.Text = "minutes; the warm-up is shaded"
	const pad = 3 * vg.Millimeter
	canvas := vgsvg.New(26*vg.Centimeter, vg.Length(len(panels))*5*vg.Centimeter)
	area := draw.New(canvas)
	area.SetColor(color.White)
	area.Fill(area.Path())
	tiles := draw.Tiles{Rows: len(panels), Cols: 1, PadY: pad, PadTop: pad, PadBottom: pad, PadLeft: pad, PadRight: pad}
	for k, row := range plot.Align(panels, tiles, area) {
		panels[k][0].Draw(row[0])
	}
	_, err := canvas.WriteTo(w)
	return err
}

func drawPanel(q quantity, all []*series, p period) (*plot.Plot, error) {
	panel := plot.New()
	panel.Title.Text = q.name
	var lines []plot.Plotter
	top := 1.0
	for _, s := range all {
		if s.quantity != q {
			continue
		}
		var points plotter.XYs
		for _, x := range s.points {
			points, top = append(points, plotter.XY{X: x.at.Minutes(), Y: x.value}), max(top, 1.05*x.value)
		}
		line, err := plotter.NewLine(points)
		if err != nil {
			return nil, err
		}
		line.Color = plotutil.DarkColors[len(lines)]
		label := s.node
		if s.restarted {
			line.Width, label = line.Width/2, label+", restarted"
		}
		panel.Legend.Add(label, line)
		lines = append(lines, line)
	}
	warmUp, err := plotter.NewPolygon(plotter.XYs{{}, {Y: top}, {X: p.from.Minutes(), Y: top}, {X: p.from.Minutes()}})
	if err != nil {
		return nil, err
	}
	warmUp.Color, warmUp.Width = color.Gray{Y: 235}, 0
	panel.Add(warmUp, plotter.NewGrid())
	panel.Add(lines...)
	panel.X.Max, panel.X.Tick.Marker = 1.2*p.to.Minutes(), minuteTicks(p.to.Minutes()) // with room for the legend
	return panel, nil
}

// minuteTicks returns up to 13 marks, at multiples of five minutes.
func minuteTicks(end float64) (ticks plot.ConstantTicks) {
	for at := 0.0; at <= end; at += 5 * math.Ceil(end/60) {
		ticks = append(ticks, plot.Tick{Value: at, Label: strconv.Itoa(int(at))})
	}
	return ticks
}
