//go:build linux

package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
)

// results is the content of results.json.
type results struct {
	Date     string            `json:"date"`
	Machine  string            `json:"machine"`
	Runs     int               `json:"runs"`
	Versions map[string]string `json:"versions"` // by server; empty: it does not report one
	// Earlier has the date of each server whose values were kept from an earlier run.
	Earlier map[string]string `json:"earlier,omitempty"`
	// Values has the runs that did not fail, by figure and server.
	Values map[string]map[string][]float64 `json:"values"`
}

// add records a run, which has a value for each figure. NaN, or no values at all, means that it has failed.
func (r *results) add(m measurement, s *server, run []float64) {
	for n, f := range m.figures {
		if !s.gives(f) {
			continue
		}
		values := append([]float64{}, r.Values[f.label][s.name]...) // not nil, which means not measured
		if run != nil && !math.IsNaN(run[n]) {
			rounded, _ := strconv.ParseFloat(strconv.FormatFloat(run[n], 'g', 4, 64), 64)
			values = append(values, rounded)
		}
		if r.Values[f.label] == nil {
			r.Values[f.label] = make(map[string][]float64)
		}
		r.Values[f.label][s.name] = values
	}
}

// keep adds the values of the peers that only an earlier run has measured.
func (r *results) keep(earlier *results) {
	r.Earlier = make(map[string]string)
	for _, s := range peers() {
		_, measured := r.Versions[s]
		version, found := earlier.Versions[s]
		if measured || !found {
			continue
		}
		r.Versions[s], r.Earlier[s] = version, cmp.Or(earlier.Earlier[s], earlier.Date)
		for label, values := range r.Values {
			if kept := earlier.Values[label][s]; kept != nil {
				values[s] = kept
			}
		}
	}
}

// failed reports whether a run of a measurement has failed at a server.
func (r *results) failed(m measurement, server string) bool {
	return slices.ContainsFunc(m.figures, func(f figure) bool {
		values := r.Values[f.label][server]
		return values != nil && len(values) < r.runs(m, server)
	})
}

// runs returns how often a measurement is made at a server.
func (r *results) runs(m measurement, server string) int {
	switch {
	case m.once:
		return 1
	case !m.single && (server == nacos || server == nacosTuned): // their turns take several times as long
		return (r.Runs + 2) / 3
	}
	return r.Runs
}

func load(path string) (*results, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	r := new(results)
	if err := json.Unmarshal(b, r); err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	return r, nil
}

func (r *results) save(path string) error {
	b, err := json.MarshalIndent(r, "", " ")
	if err != nil {
		return err
	}
	return os.WriteFile(path, append(b, '\n'), 0o644)
}
