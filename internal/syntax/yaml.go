package syntax

import (
	"errors"
	"strings"

	"go.yaml.in/yaml/v4"
)

func checkYAML(text string) *Error {
	loader, err := yaml.NewLoader(strings.NewReader(maskYAML(text)))
	for err == nil {
		err = loader.Load(new(yaml.Node))
	}
	if loadErr, ok := errors.AsType[*yaml.LoadError](err); ok {
		return &Error{Line: max(1, loadErr.Mark.Line), Column: max(1, loadErr.Mark.Column), Message: loadErr.Message}
	}
	return nil
}

func maskYAML(text string) string {
	ends, end := placeholders(text), 0
	var out strings.Builder
	for i, r := range text {
		end = max(end, ends[i])
		if i < end && strings.ContainsRune("@{}[],", r) {
			r += 0xFEE0
		}
		out.WriteRune(r)
	}
	return out.String()
}
