package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"rollcall/internal/textfile"
)

const contextsFile = "contexts.yaml"

// profile is a context: the options that are saved under one name. Its login is in [loginsFile].
type profile struct {
	Server    string `json:"server"              yaml:"server"`
	Namespace string `json:"namespace,omitempty" yaml:"namespace,omitempty"`
	CA        string `json:"ca,omitempty"        yaml:"ca,omitempty"`
	TokenFile string `json:"tokenFile,omitempty" yaml:"token-file,omitempty"`
}

// profiles is the content of the file of contexts.
type profiles struct {
	Current  string             `yaml:"current,omitempty"`
	Contexts map[string]profile `yaml:"contexts"`
}

// loadProfiles reads the file of contexts. A missing file has none.
func loadProfiles() (all profiles, err error) {
	path, homeless := userFile(contextsFile)
	if homeless == nil && pathExists(path) {
		all, err = readProfiles(path)
	}
	if all.Contexts == nil {
		all.Contexts = make(map[string]profile)
	}
	return all, err
}

func readProfiles(path string) (all profiles, err error) {
	text, err := textfile.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return all, nil
	} else if err != nil {
		return all, fmt.Errorf("contexts: %w", err)
	}
	decoder := yaml.NewDecoder(strings.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(&all); err != nil && !errors.Is(err, io.EOF) {
		return all, fmt.Errorf("%s: %w\nIts keys are current and contexts; those of a context are server, namespace, ca and token-file. Correct or delete the file", path, err)
	}
	var more any
	if err := decoder.Decode(&more); more != nil || err != nil && !errors.Is(err, io.EOF) {
		return all, fmt.Errorf("%s has a second YAML document: keep all contexts in the first", path)
	}
	return all, nil
}

func (all profiles) save() error {
	content, err := yaml.Marshal(all)
	if err != nil {
		return err
	}
	return saveUserFile(contextsFile, content)
}

func (all profiles) names() []string { return slices.Sorted(maps.Keys(all.Contexts)) }

func (all profiles) find(name string) (profile, error) {
	p, ok := all.Contexts[name]
	if !ok {
		return p, fmt.Errorf("there is no context %q%s\n`rollcall context list` shows the contexts, and `rollcall context add` saves one", name, didYouMean(name, all.names()))
	}
	return p, nil
}

// activeProfile returns the context that is named, or else the current one, and sets t.context to its name.
// --context= selects none.
func (t *tool) activeProfile() (profile, error) {
	if t.given("context") && t.context == "" {
		return profile{}, nil
	}
	all, err := loadProfiles()
	if t.context == "" {
		t.context = all.Current
	}
	if err != nil || t.context == "" {
		return profile{}, err
	}
	p, err := all.find(t.context)
	if err != nil {
		return p, err
	}
	if _, err := splitServers(p.Server); err != nil {
		return p, fmt.Errorf("context %s: %w\nReplace it with `rollcall context add %[1]s --server ADDRESS --force`", t.context, err)
	}
	for _, path := range []*string{&p.CA, &p.TokenFile} {
		if *path, err = expandHome(*path); err != nil {
			return p, fmt.Errorf("context %s: %w", t.context, err)
		}
	}
	return p, nil
}
