package input

import (
	"os"
	"runtime"
	"strings"
)

// Variables are environment variables by name. An empty variable differs from an unset one.
type Variables map[string]string

// ProcessVariables returns the environment of this process.
func ProcessVariables() Variables {
	all := make(Variables)
	for _, entry := range os.Environ() {
		name, value, _ := strings.Cut(entry, "=")
		if runtime.GOOS == "windows" { // its names have no letter case
			name = strings.ToUpper(name)
		}
		all[name] = value
	}
	return all
}

// Get returns the value of a variable; empty if it is unset.
func (v Variables) Get(name string) string { return v[name] }
