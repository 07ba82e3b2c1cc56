package checks

// stateCounts has the number of targets in each state. A target without uses is not counted.
type stateCounts map[string]int

// countedState returns the state under which a target is counted; empty: none.
func (t *target) countedState() string {
	if len(t.uses) == 0 {
		return ""
	}
	return t.state()
}

// update is called after each change of a target, with its counted state before the change.
func (counts stateCounts) update(t *target, before string) {
	after := t.countedState()
	if after == before {
		return
	}
	if before != "" {
		counts[before]--
	}
	if after != "" {
		counts[after]++
	}
}
