package gate

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// packages has the types of a module and of all that it imports.
type packages struct {
	types.Importer
	module     string
	importable []string // the packages of the module that another module can import
}

// loadPackages compiles the module in a folder. The importer of the standard library always reads what the
// compiler of the same version writes.
func loadPackages(tb testing.TB, source, module string) *packages {
	tb.Helper()
	const format = `{{.ImportPath}}|{{if and (not .DepOnly) .GoFiles (ne .Name "main")}}library{{end}}|{{.Export}}`
	var stderr strings.Builder
	cmd := exec.CommandContext(tb.Context(), "go", "list", "-e", "-export", "-deps", "-f", format, "./...")
	cmd.Dir, cmd.Stderr = source, &stderr
	out, err := cmd.Output()
	require.NoError(tb, err, "%s", &stderr)
	files := make(map[string]string)
	p := &packages{module: module}
	for line := range strings.Lines(string(out)) {
		fields := strings.SplitN(strings.TrimSpace(line), "|", 3)
		files[fields[0]] = fields[2]
		if fields[1] == "library" && !slices.Contains(strings.Split(fields[0], "/"), "internal") {
			p.importable = append(p.importable, fields[0])
		}
	}
	p.Importer = followMoves{importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		if files[path] == "" {
			return nil, fmt.Errorf("package %s is gone or does not compile", path)
		}
		return os.Open(files[path])
	})}
	return p
}

// lookup returns the object PATH.NAME, or nil.
func (p *packages) lookup(name string) types.Object {
	dot := strings.LastIndex(name, ".")
	pkg, err := p.Import(name[:dot])
	if err != nil {
		return nil
	}
	return pkg.Scope().Lookup(name[dot+1:])
}

// addEncoding adds the JSON fields of a type that has tags for them.
func (e entries) addEncoding(object types.Object) {
	for _, field := range jsonFields(object.Type(), "", nil) {
		e.add("encodes", object.Pkg().Path()+"."+object.Name(), field)
	}
}

// encodes reports whether a type has a JSON field. The subject names both.
func (p *packages) encodes(subject string) bool {
	name, field, _ := strings.Cut(subject, " ")
	object := p.lookup(name)
	return object != nil && slices.Contains(jsonFields(object.Type(), "", nil), field)
}

// jsonFields returns the paths of all tagged fields in a type, which is inside the types of outer.
func jsonFields(t types.Type, path string, outer []types.Type) (out []string) {
	if t = t.Underlying(); slices.Contains(outer, t) {
		return nil
	}
	outer = append(slices.Clip(outer), t)
	switch t := t.(type) {
	case *types.Pointer:
		return jsonFields(t.Elem(), path, outer)
	case *types.Slice:
		return jsonFields(t.Elem(), path+"[]", outer)
	case *types.Struct:
		for n := range t.NumFields() {
			switch name, _, _ := strings.Cut(reflect.StructTag(t.Tag(n)).Get("json"), ","); {
			case name == "" && t.Field(n).Embedded():
				out = append(out, jsonFields(t.Field(n).Type(), path, outer)...)
			case name != "" && name != "-":
				out = append(append(out, path+"."+name), jsonFields(t.Field(n).Type(), path+"."+name, outer)...)
			}
		}
	}
	return out
}
