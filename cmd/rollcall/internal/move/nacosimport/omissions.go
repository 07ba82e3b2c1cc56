package nacosimport

import (
	"errors"
	"fmt"

	"rollcall/cmd/rollcall/internal/move/published"
	"rollcall/internal/problem"
	"rollcall/naming"
)

// nameOmissions names the AI resources that the last list has left out, each once. A link reports the obstacles among
// them as conditions.
func (i *Importer) nameOmissions() {
	named := i.omissions
	i.omissions = make(map[published.Omission]bool)
	obstacles := make(map[problem.Subject]bool)
	for _, o := range i.from.Omissions() {
		if i.Group != "" && o.Key.Group != i.Group {
			continue
		}
		i.omissions[o] = true
		switch {
		case i.Log != nil && o.Obstacle:
			about := subject(o.Key, sourceOmission)
			if o.Key == (naming.ServiceKey{}) {
				about = i.wholeNamespace()
				about.Source = sourceOmission
			}
			obstacles[about] = true
			problem.LinkConfigRefused.Set(i.Log, about, errors.New(omissionText(o)), "reason", o.Name+": "+o.Text)
		case named[o]:
		case i.Omit != nil:
			i.Omit(o)
		default:
			i.note("%s", omissionText(o))
		}
	}
	if i.Log != nil {
		problem.LinkConfigRefused.EndIf(i.Log, func(s problem.Subject) bool {
			return s.Source == sourceOmission && s.Key.Namespace == i.namespace && !obstacles[s]
		})
	}
}

func omissionText(o published.Omission) string {
	line := fmt.Sprintf("left out: %s: %s", o.Name, o.Text)
	if o.Fix != "" {
		line += "; " + o.Fix
	}
	return line
}
