//go:build linux

package main

import (
	"errors"
	"image/color"
	"os"
	"slices"
	"strings"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/plotutil"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgsvg"
)

// ratio is a row of the picture: the median of Rollcall divided by that of each peer.
type ratio struct {
	label string
	to    map[string]float64
}

// legendWidth is the space for the legend, right of the plot, where its marks do not look like results.
const legendWidth = 3 * vg.Centimeter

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
	p.X.Label.Text = "time or memory of Rollcall, relative to the other server"
	p.X.Scale, p.X.Tick.Marker = plot.LogScale{}, plot.LogTicks{Prec: -1}
	p.Legend.Top, p.Legend.XOffs, p.Legend.Padding = true, legendWidth, 2*vg.Millimeter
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
	return save(p, vg.Length(len(rows)+4)*6*vg.Millimeter, path)
}

func save(p *plot.Plot, height vg.Length, path string) error {
	const margin = 4 * vg.Millimeter
	canvas := vgsvg.New(27*vg.Centimeter, height)
	page := draw.New(canvas)
	page.FillPolygon(color.White, []vg.Point{page.Min, {X: page.Max.X}, page.Max, {Y: page.Max.Y}})
	p.Draw(draw.Crop(page, margin, -margin-legendWidth, margin, -margin))
	var svg strings.Builder
	if _, err := canvas.WriteTo(&svg); err != nil {
		return err
	}
	// Texts are placed by their width in the first font. The others have the same widths.
	return os.WriteFile(path, []byte(strings.ReplaceAll(svg.String(), "Liberation Serif", "Liberation Serif,Times New Roman,Times")), 0o644)
}
