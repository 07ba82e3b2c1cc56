package profile

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"

	"go.yaml.in/yaml/v4"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/text/yamlfile"
)

const contextsFile = "contexts.yaml"

// Context is a context: the options that are saved under one name. Its login is in [Store.LoginsFile].
type Context struct {
	Server    string `json:"server"              yaml:"server"`
	Namespace string `json:"namespace,omitempty" yaml:"namespace,omitempty"`
	CA        string `json:"ca,omitempty"        yaml:"ca,omitempty"`
	TokenFile string `json:"tokenFile,omitempty" yaml:"token-file,omitempty"`

	ClientCert string `json:"clientCert,omitempty" yaml:"client-cert,omitempty"`
	ClientKey  string `json:"clientKey,omitempty"  yaml:"client-key,omitempty"`
}

// Contexts is the content of the file of contexts.
type Contexts struct {
	Current  string             `yaml:"current,omitempty"`
	Contexts map[string]Context `yaml:"contexts"`
}

// Contexts reads the file of contexts. A missing file has none.
func (s Store) Contexts() (Contexts, error) {
	all := Contexts{Contexts: make(map[string]Context)}
	path, homeless := s.Path(contextsFile)
	if homeless == nil && input.PathExists(path) {
		if err := readContexts(path, &all); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return all, fmt.Errorf("contexts: %w\nCorrect or delete the file", err)
		}
	}
	return all, nil
}

func readContexts(path string, all *Contexts) error {
	document, err := yamlfile.Read(path)
	if err == nil && !document.IsNull() {
		err = document.Decode(all)
	}
	if all.Contexts == nil { // the key has no value
		all.Contexts = make(map[string]Context)
	}
	return err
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
