//go:build linux

package main

import (
	"errors"
	"os"

	"rollcall/integration/internal/chart"
)

// ratio is a row of the picture: the median of Rollcall divided by that of each peer.
type ratio struct {
	label string
	to    map[string]float64
}

func peers() []string { return []string{rnacos, nacos, nacosTuned} }

// ratios returns the rows of all times and sizes. The speed of a machine varies, so values of an earlier run have none.
func ratios(r *results) (rows []ratio) {
	for _, m := range plan() {
		for _, f := range m.figures {
			values := r.Values[f.label]
			for _, own := range []struct{ server, note string }{{rollcall, ""}, {unchecked, ", syntax check off"}} {
				row := ratio{f.label + own.note, make(map[string]float64)}
				for _, peer := range peers() {
					if f.unit != perSecond && f.unit != count && len(values[own.server]) > 0 && len(values[peer]) > 0 && r.Earlier[peer] == "" {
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
	var labels []string
	for _, row := range rows {
		labels = append(labels, row.label)
	}
	panel := chart.Panel{Height: 22 * float64(len(rows)), Y: chart.Rows(labels), Shaded: 1}
	least, most := 0.01, 10.0
	for _, peer := range peers() {
		marks := chart.Series{Name: peer, Marks: true}
		for y, row := range rows {
			if x := row.to[peer]; x > 0 {
				marks.Points = append(marks.Points, chart.Point{X: x, Y: float64(y)})
				least, most = min(least, x), max(most, x)
			}
		}
		if len(marks.Points) > 0 {
			panel.Series = append(panel.Series, marks)
		}
	}
	panel.X = chart.Log("time or memory of Rollcall, relative to the other server", least, most)
	return os.WriteFile(path, chart.SVG(panel), 0o644)
}
