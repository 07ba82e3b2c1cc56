package render

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"text/template"

	"rollcall/internal/text/textfile"
	"rollcall/naming"
)

// Template makes the content of the file.
type Template struct {
	parsed *template.Template // nil for a copy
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
	parsed, err := template.New(filepath.Base(path)).Option("missingkey=error").Funcs(functions{}.table()).Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%w\nA template has the syntax of Go's text/template, and the functions instances, config and json", err)
	}
	return &Template{parsed: parsed}, nil
}

// execute returns the content. It waits for the server's answer to each new input.
func (t *Template) execute(ctx context.Context, v *view) ([]byte, error) {
	f := functions{ctx, v}
	if t.parsed == nil {
		content, err := f.config(t.dataID)
		return []byte(content), err
	}
	var content bytes.Buffer
	if err := t.parsed.Funcs(f.table()).Execute(&content, struct{}{}); err != nil {
		t.subscribeToAll(f)
		return nil, err
	}
	if len(v.used) == 0 { // with swapped arguments, the file would overwrite its template
		return nil, permanentError{fmt.Errorf("%s calls neither instances nor config: name the template first, and then the file",
			t.parsed.Name())}
	}
	return content.Bytes(), nil
}

// subscribeToAll calls the functions that have constant arguments. An error ends a template early, but waits must know
// of the inputs after that point too: the file may be from a previous run.
func (t *Template) subscribeToAll(f functions) {
	for _, part := range t.parsed.Templates() {
		visitConstantCalls(part.Root, func(function string, args []string) {
			switch function { // the round has an error already
			case "instances":
				_, _ = f.instances(args[0], args[1:]...)
			case "config":
				_, _ = f.config(args[0], args[1:]...)
			}
		})
	}
}

// functions implements the functions of a template for one round.
type functions struct {
	ctx  context.Context
	view *view
}

func (f functions) table() template.FuncMap {
	return template.FuncMap{"instances": f.instances, "config": f.config, "json": toJSON}
}

func (f functions) instances(name string, group ...string) ([]Instance, error) {
	if prefix, plain, ok := naming.SplitGrouped(name); ok {
		name, group = plain, append(group, prefix)
	}
	key, err := f.key(name, group)
	if err != nil {
		return nil, err
	}
	return f.view.instances(f.ctx, key)
}

func (f functions) config(dataID string, group ...string) (string, error) {
	key, err := f.key(dataID, group)
	if err != nil {
		return "", err
	}
	return f.view.content(f.ctx, key)
}

func (f functions) key(name string, group []string) (naming.ServiceKey, error) {
	cfg := &f.view.inputs.cfg
	key := naming.ServiceKey{Namespace: cfg.Client.Namespace, Group: cfg.Group, Name: name}
	if len(group) > 1 {
		return key, errors.New("it takes a name and at most one group")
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
