package profile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/textfile"
)

const contextsFile = "contexts.yaml"

// Context is a context: the options that are saved under one name. Its login is in [Store.LoginsFile].
type Context struct {
	Server    string `json:"server"              yaml:"server"`
	Namespace string `json:"namespace,omitempty" yaml:"namespace,omitempty"`
	CA        string `json:"ca,omitempty"        yaml:"ca,omitempty"`
	TokenFile string `json:"tokenFile,omitempty" yaml:"token-file,omitempty"`
}

// Contexts is the content of the file of contexts.
type Contexts struct {
	Current  string             `yaml:"current,omitempty"`
	Contexts map[string]Context `yaml:"contexts"`
}

// Contexts reads the file of contexts. A missing file has none.
func (s Store) Contexts() (all Contexts, err error) {
	path, homeless := s.Path(contextsFile)
	if homeless == nil && input.PathExists(path) {
		all, err = readProfiles(path)
	}
	if all.Contexts == nil {
		all.Contexts = make(map[string]Context)
	}
	return all, err
}

func readProfiles(path string) (all Contexts, err error) {
	text, err := textfile.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return all, nil
	} else if err != nil {
		return all, fmt.Errorf("contexts: %w", err)
	}
	decoder := yaml.NewDecoder(strings.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(&all); err != nil && !errors.Is(err, io.EOF) {
		return all, fmt.Errorf("%s: %s\nIts keys are current and contexts; those of a context are server, namespace, ca and token-file. "+
			"Correct or delete the file", path, input.YAMLFaults(err))
	}
	var more any
	if err := decoder.Decode(&more); more != nil || err != nil && !errors.Is(err, io.EOF) {
		return all, fmt.Errorf("%s has a second YAML document: keep all contexts in the first", path)
	}
	return all, nil
}

// SaveContexts replaces the file of contexts.
func (s Store) SaveContexts(all Contexts) error {
	content, err := yaml.Marshal(all)
	if err != nil {
		return err
	}
	return s.save(contextsFile, content)
}

// Names returns the sorted names of the contexts.
func (all Contexts) Names() []string { return slices.Sorted(maps.Keys(all.Contexts)) }

// Find returns a context, or an error with the nearest name.
func (all Contexts) Find(name string) (Context, error) {
	p, ok := all.Contexts[name]
	if !ok {
		return p, fmt.Errorf("there is no context %q%s\n`rollcall context list` shows the contexts, "+
			"and `rollcall context add` saves one", name, input.DidYouMean(name, all.Names()))
	}
	return p, nil
}
