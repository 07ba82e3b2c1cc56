package input

import (
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"
)

// YAMLFaults returns the errors of the YAML library as lines and causes, without the stages of its parser.
func YAMLFaults(err error) string {
	var faults []*yaml.LoadError
	if several, ok := errors.AsType[*yaml.LoadErrors](err); ok {
		faults = several.Errors
	} else if one, ok := errors.AsType[*yaml.LoadError](err); ok {
		faults = append(faults, one)
	}
	var texts []string
	for _, f := range faults {
		if f.Mark.Line == 0 {
			texts = append(texts, f.Message)
		} else {
			texts = append(texts, fmt.Sprintf("line %d: %s", f.Mark.Line, f.Message))
		}
	}
	if texts == nil {
		return err.Error()
	}
	return strings.Join(texts, "; ")
}
