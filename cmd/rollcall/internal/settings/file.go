package settings

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/text/textfile"
	"rollcall/internal/text/yamlfile"
)

// DataDir returns the data directory in a settings file; empty: there is none. The server reports the faults of the file.
func DataDir(path string) string {
	values, _ := fileValues(path)
	dir, _ := values["data-dir"].(string)
	return dir
}

// fileValues reads a YAML file of settings. Without a path there are none.
func fileValues(path string) (givenValues, error) {
	if path == "" {
		return givenValues{}, nil
	}
	var text string
	var err error
	if !input.PathExists(path) {
		path, err = input.ExpandHome(path)
	}
	if err == nil {
		text, err = textfile.Read(path)
	}
	if err != nil {
		return nil, fmt.Errorf("config: %w", err)
	}
	return Parse(path, text)
}

// Parse returns the values in the text of a file by key, and all its faults.
func Parse(name, text string) (map[string]any, error) {
	document, err := yamlfile.Parse(name, text)
	if err != nil {
		return nil, err
	}
	f := settingsFile{all: All(), values: make(givenValues), lines: make(map[string]int)}
	return f.values, f.readAll(document)
}

// settingsFile collects the values of a file. The file is not decoded into server.Config, because a key may be nested
// or written with dots, and a value has the notation of a flag.
type settingsFile struct {
	all    []Setting
	values givenValues
	lines  map[string]int // of the values
}

func (f *settingsFile) readAll(group yamlfile.Value) error {
	values, err := group.Members()
	errs := []error{err}
	for _, v := range values {
		errs = append(errs, f.read(v))
	}
	return errors.Join(errs...)
}

func (f *settingsFile) read(v yamlfile.Value) error {
	exact := slices.IndexFunc(f.all, func(s Setting) bool { return s.Key == v.Path })
	below := slices.IndexFunc(f.all, func(s Setting) bool { return strings.HasPrefix(s.Key, v.Path+".") })
	switch {
	case exact >= 0:
		return f.readSetting(f.all[exact], v)
	case below < 0:
		return v.Errorf("unknown key %q; %s", v.Path, suggestSetting(v.Path, func(s Setting) string { return s.Key }))
	case !v.IsGroup() && !v.IsNull():
		return v.Errorf("%s is a group of keys, such as %s: it has no value of its own", v.Path, f.all[below].Key)
	}
	return f.readAll(v)
}

func (f *settingsFile) readSetting(s Setting, v yamlfile.Value) error {
	if line, twice := f.lines[s.Key]; twice {
		return v.Errorf("%s is also set in line %d: remove one of them", s.Key, line)
	}
	f.lines[s.Key], f.values[s.Key] = v.Line, nil
	var text string
	var err error
	if s.Kind().IsList() && v.IsList() {
		var items []string
		err = v.Decode(&items)
		text = strings.Join(items, ",")
	} else {
		err = v.Decode(&text)
	}
	if err != nil || v.IsNull() || text == "" && !s.isText() {
		return err
	}
	f.values[s.Key], err = s.parse(text)
	if err != nil {
		return v.Errorf("%s is %q: %w", s.Key, text, err)
	}
	return nil
}
