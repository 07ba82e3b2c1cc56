package soak

import (
	"fmt"
	"slices"
	"time"
)

// leastSamples is the number of samples that a period needs to have a floor.
const leastSamples = 3

// warmUp is the time in which a node's memory settles. The extra rounds at the start also fill its table of recent
// publications. That empties a quarter of an hour later, and the mix takes as long again to fill it to its usual size.
const warmUp = 30 * time.Minute

// shortest is the least length of a run. Each third of its judged time must hold a whole cycle of the files of
// events, about seven minutes. Otherwise the rise within a cycle looks like growth of the data folder.
const shortest = warmUp + 25*time.Minute

// period is a time of the run. It includes from, but not to.
type period struct{ from, to time.Duration }

// judged returns the period after the warm-up of a run.
func judged(length time.Duration) period { return period{warmUp, length} }

// part returns the k-th of n equal parts, from 1.
func (p period) part(k, n time.Duration) period {
	length := p.to - p.from
	return period{p.from + length*(k-1)/n, p.from + length*k/n}
}

func (p period) has(at time.Duration) bool { return p.from <= at && at < p.to }

func (p period) String() string {
	return fmt.Sprintf("minutes %.1f to %.1f", p.from.Minutes(), p.to.Minutes())
}

// comparison holds a later floor against an earlier value.
type comparison struct {
	earlier, later period
	name           string  // of the earlier value
	quantile       float64 // that selects it
}

const floor = 0.1

// judge returns the figures of a series, and an error if it has grown or has too few samples. The rules are in
// the documentation of the package.
func (s *series) judge(p period) (figures string, err error) {
	title := s.node + ", " + s.name
	if s.restarted && !s.survivesRestart() {
		return title + ": not judged, because the node was restarted", nil
	}
	for _, c := range []comparison{
		{earlier: p.part(1, 3), later: p.part(3, 3), name: "floor", quantile: floor},
		{earlier: p.part(1, 2), later: p.part(10, 10), name: "maximum", quantile: 1},
	} {
		before, err := s.quantile(c.earlier, c.quantile)
		if err != nil {
			return "", fmt.Errorf("%s: %w", title, err)
		}
		after, err := s.quantile(c.later, floor)
		if err != nil {
			return "", fmt.Errorf("%s: %w", title, err)
		}
		tolerance := max(s.slack, s.share*before)
		text := fmt.Sprintf("%s %.1f in %s, floor %.1f in %s: %+.1f, tolerance %.1f", c.name, before, c.earlier, after, c.later, after-before, tolerance)
		if after-before > tolerance {
			return "", fmt.Errorf("%s has grown: %s", title, text)
		}
		if figures == "" {
			figures = title + ": " + text
		}
	}
	return figures, nil
}

func (s *series) quantile(p period, q float64) (float64, error) {
	var values []float64
	for _, x := range s.points {
		if p.has(x.at) {
			values = append(values, x.value)
		}
	}
	if len(values) < leastSamples {
		return 0, fmt.Errorf("%d samples in %s, and the judgement needs %d", len(values), p, leastSamples)
	}
	slices.Sort(values)
	return values[int(q*float64(len(values)-1))], nil
}

// judgeRounds returns an error unless a part of the mix has worked. One of its rounds was due after each
// interval, and succeeded has the starts of the successful ones.
func judgeRounds(p period, interval time.Duration, succeeded []time.Duration) error {
	for _, third := range []period{p.part(1, 3), p.part(2, 3), p.part(3, 3)} {
		due, done := int((third.to-third.from)/interval), 0
		for _, at := range succeeded {
			if third.has(at) {
				done++
			}
		}
		if needed := max(1, due*3/4); done < needed {
			return fmt.Errorf("%d of %d rounds have succeeded in %s, and %d must", done, due, third, needed)
		}
	}
	return nil
}
