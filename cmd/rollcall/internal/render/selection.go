package render

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"rollcall/internal/protocol/applied"
	"rollcall/internal/text/selection"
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
		return nil, s, fmt.Errorf("the cluster and the selector have %d bytes: the limit is %d",
			size, applied.MaxSelectionBytes)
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
		if includes(i.Pack()) {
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
