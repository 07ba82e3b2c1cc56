package render

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"text/template"

	"rollcall/internal/text/textfile"
	"rollcall/naming"
)

// Template makes the content of the file.
type Template struct {
	parsed *template.Template // nil for a copy
	path   string
	dataID string
}

// Copy returns the template that is one configuration, byte for byte.
func Copy(dataID string) *Template { return &Template{dataID: dataID} }

// Parse reads a file in the syntax of package text/template.
func Parse(path string) (*Template, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	parsed, err := template.New(filepath.Base(path)).Option("missingkey=error").Funcs(new(functions).table()).Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%w\nA template has the syntax of Go's text/template, and the functions %s", err,
			"instances, cluster, selector, services, config and json")
	}
	return &Template{parsed: parsed, path: path}, nil
}

func (t *Template) isCopy() bool { return t.parsed == nil }

// execute returns the content. It waits for the server's answer to each new input.
func (t *Template) execute(ctx context.Context, v *view) ([]byte, error) {
	f := &functions{ctx: ctx, view: v}
	if t.isCopy() {
		content := f.config(t.dataID)
		return []byte(content), f.failure
	}
	var content bytes.Buffer
	err := t.parsed.Funcs(f.table()).Execute(&content, struct{}{})
	for err == nil && v.rescale() { // only the whole template shows which weights it compares
		content.Reset()
		err = t.parsed.Execute(&content, struct{}{})
	}
	if err := cmp.Or(f.failure, err); err != nil {
		return nil, err
	}
	if len(v.used) == 0 { // with swapped arguments, the file would overwrite its template
		return nil, permanentError{fmt.Errorf("%s calls none of instances, services and config: "+
			"name the template first, and then the file",
			t.parsed.Name())}
	}
	return content.Bytes(), nil
}

// functions implements the functions of a template for one round. An input that fails is empty and does not end the
// template, so that waits know of the inputs that follow it.
type functions struct {
	ctx     context.Context
	view    *view
	failure error // of the first such input
}

func (f *functions) table() template.FuncMap {
	return template.FuncMap{
		"instances": f.instances, "services": f.services, "config": f.config, "json": toJSON,
		"cluster":  func(names string) clusterArgument { return clusterArgument(names) },
		"selector": func(text string) selectorArgument { return selectorArgument(text) },
	}
}

func (f *functions) instances(name string, arguments ...any) ([]Instance, error) {
	group, selection, err := parseArguments(arguments)
	if err != nil {
		return nil, err
	}
	if prefix, plain, ok := naming.SplitGrouped(name); ok {
		name, group = plain, append(group, prefix)
	}
	var l *list
	key, err := f.key(name, group)
	if err == nil {
		l, err = f.view.list(f.ctx, key)
	}
	if err != nil {
		f.failure = cmp.Or(f.failure, err)
		return nil, nil // the template goes on; see functions
	}
	return l.selectFrom(selection)
}

// services takes an optional pattern, and after it an optional group.
func (f *functions) services(arguments ...string) (names []string) {
	if len(arguments) == 0 {
		arguments = []string{"*"}
	}
	pattern, err := f.key(arguments[0], arguments[1:])
	if err == nil { // the names of other groups would be read as those of this one
		err = naming.CheckGroup(pattern.Group)
	}
	if err == nil {
		names, err = f.view.services(f.ctx, pattern)
	}
	f.failure = cmp.Or(f.failure, err)
	return names
}

func (f *functions) config(dataID string, group ...string) (content string) {
	key, err := f.key(dataID, group)
	if err == nil {
		content, err = f.view.content(f.ctx, key)
	}
	f.failure = cmp.Or(f.failure, err)
	return content
}

func (f *functions) key(name string, group []string) (naming.ServiceKey, error) {
	cfg := &f.view.inputs.cfg
	key := naming.ServiceKey{Namespace: cfg.Client.Namespace, Group: cfg.Group, Name: name}
	if len(group) > 1 {
		return key, fmt.Errorf("the template gives %s the groups %q: name at most one", name, group)
	}
	if len(group) == 1 && group[0] != "" {
		key.Group = group[0]
	}
	return key, nil
}

func toJSON(value any) (string, error) {
	encoded, err := json.Marshal(value)
	return string(encoded), err
}
