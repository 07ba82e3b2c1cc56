package gate

import (
	"fmt"
	"go/constant"
	"go/format"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// isOpaque reports whether other modules can only pass nil for an internal type, because nothing exported returns one.
// The gate keeps the name of such a type, but not its fields and methods.
func isOpaque(object types.Object) bool {
	return slices.Contains([]string{
		"rollcall/internal/problem.Reporter",
		"rollcall/server/internal/admission.Queue",
		"rollcall/server/internal/monitor/links.Board",
		"rollcall/server/internal/provider.Set",
		"rollcall/server/internal/timers.Wheel",
	}, object.Pkg().Path()+"."+object.Name())
}

// publicAPI returns the exported objects of the root packages, every type of the module that they name,
// and the constants of those types.
func (p *packages) publicAPI(tb testing.TB, roots ...string) []types.Object {
	tb.Helper()
	found := make(map[types.Object]bool)
	var visit func(types.Type)
	add := func(object types.Object) {
		if found[object] || object.Pkg() == nil || !strings.HasPrefix(object.Pkg().Path()+"/", p.module+"/") {
			return
		}
		found[object] = true
		visit(object.Type())
		if _, ok := object.(*types.TypeName); ok && !isOpaque(object) {
			for _, part := range partsOf(object.Type()) {
				visit(part)
			}
		}
	}
	visit = func(t types.Type) {
		switch t := t.(type) {
		case interface {
			Obj() *types.TypeName
			TypeArgs() *types.TypeList
		}: // a defined type or an alias
			add(t.Obj())
			for argument := range t.TypeArgs().Types() {
				visit(argument)
			}
		case *types.Map:
			visit(t.Key())
			visit(t.Elem())
		case interface{ Elem() types.Type }:
			visit(t.Elem())
		case *types.Signature:
			for _, v := range slices.AppendSeq(slices.Collect(t.Params().Variables()), t.Results().Variables()) {
				visit(v.Type())
			}
		case *types.Struct:
			for _, field := range exportedFields(t) {
				visit(field.Type())
			}
		case *types.Interface:
			for _, method := range exportedMethods(t) {
				visit(method.Type())
			}
		}
	}
	for _, root := range roots {
		for _, object := range p.exported(tb, root) {
			add(object)
		}
	}
	for _, object := range slices.Collect(maps.Keys(found)) {
		if _, ok := object.(*types.TypeName); ok {
			for _, other := range p.exported(tb, object.Pkg().Path()) {
				if _, ok := other.(*types.Const); ok && other.Type() == object.Type() {
					add(other)
				}
			}
		}
	}
	return slices.SortedFunc(maps.Keys(found), func(a, b types.Object) int { return strings.Compare(a.Name(), b.Name()) })
}

func (p *packages) exported(tb testing.TB, path string) (out []types.Object) {
	tb.Helper()
	pkg, err := p.Import(path)
	require.NoError(tb, err)
	for _, name := range pkg.Scope().Names() {
		if object := pkg.Scope().Lookup(name); object.Exported() {
			out = append(out, object)
		}
	}
	return out
}

// partsOf returns the types in the declaration of a type and of its methods.
func partsOf(t types.Type) []types.Type {
	if alias, ok := t.(*types.Alias); ok {
		return []types.Type{alias.Rhs()}
	}
	out := []types.Type{t.Underlying()}
	for _, method := range exportedMethods(types.NewPointer(t)) {
		out = append(out, method.Type())
	}
	return out
}

// exportedFields includes those of embedded structs that are not exported.
func exportedFields(s *types.Struct) (out []*types.Var) {
	for field := range s.Fields() {
		if inner, ok := field.Type().Underlying().(*types.Struct); ok && field.Embedded() && !field.Exported() {
			out = append(out, exportedFields(inner)...)
		} else if field.Exported() {
			out = append(out, field)
		}
	}
	return out
}

// exportedMethods includes promoted ones.
func exportedMethods(t types.Type) (out []*types.Selection) {
	for method := range types.NewMethodSet(t).Methods() {
		if method.Obj().Exported() {
			out = append(out, method)
		}
	}
	return out
}

// declarations returns a Go file without bodies for each package of the objects, by path. Each exported name has
// its package, so that a declaration can be checked alone against another version of all the others.
func declarations(tb testing.TB, objects []types.Object) map[string]string {
	tb.Helper()
	files := make(map[*types.Package]*file)
	for _, object := range objects {
		if files[object.Pkg()] == nil {
			files[object.Pkg()] = &file{own: regexp.MustCompile(`\b` + object.Pkg().Name() + `\.(\p{Ll})`), imports: make(map[string]bool)}
		}
		files[object.Pkg()].declare(object)
	}
	out := make(map[string]string)
	for pkg, f := range files {
		imports := strings.Join(slices.Sorted(maps.Keys(f.imports)), "\n")
		text, err := format.Source(fmt.Appendf(nil, "package %s\n\nimport (\n%s\n)\n%s", pkg.Name(), imports, &f.body))
		require.NoError(tb, err, pkg.Path())
		out[pkg.Path()] = string(text)
	}
	return out
}

// file collects the declarations of one package.
type file struct {
	own     *regexp.Regexp  // the package name before an unexported type
	imports map[string]bool // quoted
	body    strings.Builder
}

func (f *file) printf(format string, args ...any) { _, _ = fmt.Fprintf(&f.body, format+"\n", args...) }

func (f *file) text(t types.Type) string {
	text := types.TypeString(t, func(pkg *types.Package) string {
		f.imports[`"`+pkg.Path()+`"`] = true
		return pkg.Name()
	})
	return f.own.ReplaceAllString(text, "$1")
}

// generatedName is the name that the compiler gives to a result of a function that ranges over another.
var generatedName = regexp.MustCompile(`#\w+`)

func (f *file) signature(t types.Type) string {
	return generatedName.ReplaceAllString(strings.TrimPrefix(f.text(t), "func"), "_")
}

func (f *file) declare(object types.Object) {
	name, t := object.Name(), object.Type()
	switch object := object.(type) {
	case *types.Const:
		kind, value := f.text(t), object.Val().ExactString()
		if strings.HasPrefix(kind, "untyped ") {
			kind = ""
		}
		if object.Val().Kind() == constant.Float { // a fraction of integers, or an integer
			value = "1.0 * " + value
		}
		f.printf("\nconst %s %s = %s", name, kind, value)
	case *types.Var:
		f.printf("\nvar %s %s", name, f.text(t))
	case *types.Func:
		body := ""
		if object.Signature().TypeParams().Len() > 0 { // the type checker requires one
			body = " {}"
		}
		f.printf("\nfunc %s%s%s", name, f.signature(t), body)
	case *types.TypeName:
		if alias, ok := t.(*types.Alias); ok {
			f.printf("\ntype %s = %s", name, f.text(alias.Rhs()))
		} else if named, ok := t.(*types.Named); ok {
			f.declareType(named)
		}
	}
}

func (f *file) declareType(t *types.Named) {
	name, receiver := t.Obj().Name(), t.Obj().Name()
	if isOpaque(t.Obj()) {
		f.printf("\ntype %s struct {\n_ []byte // opaque\n}", name)
		return
	}
	if t.TypeParams().Len() > 0 {
		var declared, names []string
		for p := range t.TypeParams().TypeParams() {
			declared, names = append(declared, f.text(p)+" "+f.text(p.Constraint())), append(names, f.text(p))
		}
		name, receiver = name+"["+strings.Join(declared, ", ")+"]", receiver+"["+strings.Join(names, ", ")+"]"
	}
	switch inner := t.Underlying().(type) {
	case *types.Struct:
		f.printf("\ntype %s struct {", name)
		for _, field := range exportedFields(inner) {
			if field.Embedded() {
				f.printf("%s", f.text(field.Type()))
			} else {
				f.printf("%s %s", field.Name(), f.text(field.Type()))
			}
		}
		if !types.Comparable(t) {
			f.printf("_ []byte // not comparable")
		}
		f.printf("}")
	case *types.Interface:
		f.printf("\ntype %s interface {", name)
		methods := exportedMethods(t)
		for _, method := range methods {
			f.printf("%s%s", method.Obj().Name(), f.signature(method.Type()))
		}
		if len(methods) < inner.NumMethods() {
			f.printf("unexported()")
		}
		f.printf("}")
	default:
		f.printf("\ntype %s %s", name, f.text(inner))
	}
	for _, method := range exportedMethods(types.NewPointer(t)) {
		star := "*"
		if types.NewMethodSet(t).Lookup(nil, method.Obj().Name()) != nil {
			star = ""
		}
		f.printf("func (%s%s) %s%s", star, receiver, method.Obj().Name(), f.signature(method.Type()))
	}
}
