package input

import (
	"errors"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// goType matches the end of an error in which the YAML library names the type that it decodes into.
var goType = regexp.MustCompile(` (in type|into) \S+$`)

// YAMLFaults returns the errors of the YAML library as lines and causes, without the names of Go types.
func YAMLFaults(err error) string {
	several, ok := errors.AsType[*yaml.TypeError](err)
	if !ok {
		return strings.TrimPrefix(err.Error(), "yaml: ")
	}
	texts := make([]string, len(several.Errors))
	for n, text := range several.Errors {
		texts[n] = goType.ReplaceAllString(text, "")
	}
	return strings.Join(texts, "; ")
}
