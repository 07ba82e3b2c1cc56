//go:build linux

package main

import (
	"errors"
	"os"
	"slices"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/plotutil"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// ratio is a row of the picture: the median of Rollcall divided by that of each peer.
type ratio struct {
	label string
	to    map[string]float64
}

func peers() []string { return []string{rnacos, nacos, nacosNoDelay} }

// ratios returns the rows of all figures for which less is better.
func ratios(r *results) (rows []ratio) {
	for _, m := range plan() {
		for _, f := range m.figures {
			values := r.Values[f.label]
			for _, own := range []struct{ server, note string }{{rollcall, ""}, {unchecked, ", syntax check off"}} {
				row := ratio{f.label + own.note, make(map[string]float64)}
				for _, peer := range peers() {
					if f.unit != "" && len(values[own.server]) > 0 && len(values[peer]) > 0 {
						row.to[peer] = median(values[own.server]) / median(values[peer])
					}
				}
				if len(row.to) > 0 {
					rows = append(rows, row)
				}
			}
		}
	}
	return rows
}

// writePicture draws the ratios, or removes the picture if there are none.
func writePicture(path string, r *results) error {
	rows := ratios(r)
	if len(rows) == 0 {
		if err := os.Remove(path); !errors.Is(err, os.ErrNotExist) {
			return err
		}
		return nil
	}
	slices.Reverse(rows) // the axis points up
	p := plot.New()
	p.X.Label.Text = "Rollcall relative to the peer: left of 1, Rollcall takes less"
	p.X.Scale, p.X.Tick.Marker = plot.LogScale{}, plot.LogTicks{Prec: -1}
	p.Legend.Top, p.Legend.Left = true, true
	var labels []string
	for _, row := range rows {
		labels = append(labels, row.label)
	}
	p.NominalY(labels...)
	equal, err := plotter.NewLine(plotter.XYs{{X: 1, Y: -0.5}, {X: 1, Y: float64(len(rows)) - 0.5}})
	if err != nil {
		return err
	}
	p.Add(plotter.NewGrid(), equal)
	shapes := []draw.GlyphDrawer{draw.CircleGlyph{}, draw.BoxGlyph{}, draw.PyramidGlyph{}}
	for n, peer := range peers() {
		var points plotter.XYs
		for y, row := range rows {
			if x, measured := row.to[peer]; measured {
				points = append(points, plotter.XY{X: x, Y: float64(y)})
			}
		}
		if len(points) == 0 {
			continue
		}
		dots, err := plotter.NewScatter(points)
		if err != nil {
			return err
		}
		dots.GlyphStyle = draw.GlyphStyle{Color: plotutil.DarkColors[n], Radius: vg.Points(3.5), Shape: shapes[n]}
		p.Add(dots)
		p.Legend.Add(peer, dots)
	}
	p.X.Min, p.X.Max = min(p.X.Min/2, 0.01), max(p.X.Max*1.5, 10)
	return p.Save(22*vg.Centimeter, vg.Length(len(rows)+4)*6*vg.Millimeter, path)
}
