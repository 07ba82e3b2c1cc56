package render

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"rollcall/internal/protocol/applied"
	"rollcall/internal/text/selection"
	"rollcall/naming"
)

// The results of the template functions cluster and selector, which are arguments of instances.
type (
	clusterArgument  string
	selectorArgument string
)

// parseArguments reads what follows the name in a call of instances.
func parseArguments(arguments []any) (groups []string, s applied.Selection, err error) {
	for _, argument := range arguments {
		switch a := argument.(type) {
		case clusterArgument:
			err = setOnce(&s.Clusters, "cluster", string(a))
		case selectorArgument:
			err = setOnce(&s.Selector, "selector", string(a))
		case string:
			groups = append(groups, a)
			if strings.Contains(a, "=") {
				err = fmt.Errorf("%q is no group: to select by metadata, write (selector %[1]q)", a)
			}
		default:
			err = fmt.Errorf(`%v follows the name: it must be a group, (cluster "NAME") or (selector "KEY=VALUE")`, a)
		}
		if err != nil {
			return nil, s, err
		}
	}
	if size := len(s.Clusters) + len(s.Selector); size > applied.MaxSelectionBytes {
		return nil, s, fmt.Errorf("the cluster and the selector have %d bytes: the limit is %d", size, applied.MaxSelectionBytes)
	}
	return groups, s, nil
}

func setOnce(field *string, name, value string) error {
	switch {
	case strings.TrimSpace(value) == "": // an unset variable must not select everything
		return errors.New("the " + name + " is empty: give a value, or leave it out")
	case *field != "":
		return errors.New("there is more than one " + name + ": give several with commas in one")
	}
	*field = value
	return nil
}

// selectFrom returns the instances of a selection, and records it for the nodes.
func (l *list) selectFrom(s applied.Selection) ([]Instance, error) {
	includes, err := selection.OfProgram(s)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(l.selections, s.Equal) {
		if len(l.selections) == applied.MaxSelections {
			return nil, fmt.Errorf("a template can make at most %d selections of one service", applied.MaxSelections)
		}
		l.selections = append(l.selections, s)
	}
	selected := []Instance{} // json makes null of nil
	for n, i := range l.usable {
		if includes(i) {
			l.isSelected[n] = true
			selected = append(selected, l.shown[n])
		}
	}
	return selected, nil
}

// selected returns the instances that any call of the template has got.
func (l *list) selected() (all []Instance) {
	for n, i := range l.shown {
		if l.isSelected[n] {
			all = append(all, i)
		}
	}
	return all
}

// dependencies returns the parts of a list that a drain must not empty: the selections, and the instances in the file if
// the template has left out some with an if.
func (l *list) dependencies(words map[string]bool) []applied.Selection {
	isWhole := applied.Selection{}.Equal
	parts := slices.DeleteFunc(slices.Clone(l.selections), isWhole) // the subscription stands for that one
	byAddress := l.written(func(i Instance) bool { return words[i.Address] })
	byIP := l.written(func(i Instance) bool { return words[i.IP] }) // the file may have no ports, or have them apart
	written := byAddress
	if len(byAddress) == 0 {
		written = byIP
	}
	// A selection also covers the instances that the file does not have yet, so keys are sent only if necessary.
	if len(written) == 0 || len(written) == len(l.selected()) && len(l.usable) == len(l.inTraffic) {
		return parts
	}
	return append(parts, applied.Selection{Instances: sample(written, applied.MaxSelectedInstances)})
}

// written returns the keys of the selected instances that pass a test.
func (l *list) written(isInFile func(Instance) bool) (keys []naming.InstanceKey) {
	for n, i := range l.shown {
		if l.isSelected[n] && isInFile(i) {
			keys = append(keys, l.usable[n].Key())
		}
	}
	return keys
}

// sample returns at most count elements, evenly spaced. A drain that leaves one of them leaves one of all.
func sample[T any](all []T, count int) []T {
	some := make([]T, min(count, len(all)))
	for n := range some {
		some[n] = all[n*len(all)/len(some)]
	}
	return some
}

// addressWord matches an address or a host, and other words.
var addressWord = regexp.MustCompile(`\[[0-9A-Fa-f:.]+\]:[0-9]+|[0-9A-Za-z.:-]+`)

func wordsOf(content []byte) map[string]bool {
	words := make(map[string]bool)
	for _, word := range addressWord.FindAllString(string(content), -1) {
		words[word] = true
	}
	return words
}
