package gate

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/exp/apidiff"
)

// incompatible returns the changes that break users of the released declarations, which are files by
// the path of their package.
func (p *packages) incompatible(tb testing.TB, released map[string]string) (out []string) {
	tb.Helper()
	for path, text := range released {
		files := token.NewFileSet()
		f, err := parser.ParseFile(files, path, text, parser.SkipObjectResolution)
		require.NoError(tb, err)
		shared, all := split(f)
		for name, d := range all {
			if !token.IsExported(name) { // apidiff compares such a type through the declarations that use it
				shared = append(shared, d.decls...)
				delete(all, name)
			}
		}
		for name, d := range all {
			for _, change := range p.compare(files, shared, d, p.lookup(path+"."+name), name) {
				out = append(out, "go "+path+": "+change)
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// declaration is a declared name with its methods.
type declaration struct {
	decls []ast.Decl
	names []*ast.Ident // in the declaration and in each receiver
}

// split returns the imports of a file of declarations, and the rest by name.
func split(f *ast.File) (imports []ast.Decl, all map[string]declaration) {
	all = make(map[string]declaration)
	for _, decl := range f.Decls {
		if group, ok := decl.(*ast.GenDecl); ok && group.Tok == token.IMPORT {
			imports = append(imports, decl)
			continue
		}
		for node := range ast.Preorder(decl) { // the first name: receivers have only a type
			if name, ok := node.(*ast.Ident); ok {
				d := all[name.Name]
				all[name.Name] = declaration{append(d.decls, decl), append(d.names, name)}
				break
			}
		}
	}
	return imports, all
}

// compare checks one declaration against the present object of its name. Comparing whole packages would
// report a type that has moved and left an alias.
func (p *packages) compare(files *token.FileSet, shared []ast.Decl, d declaration, present types.Object, name string) (out []string) {
	if present == nil {
		return []string{name + ": removed"}
	}
	if _, isType := present.(*types.TypeName); isType && !isAlias(d.decls[0]) {
		if target, ok := types.Unalias(present.Type()).(*types.Named); ok {
			present = target.Obj()
			for _, ident := range d.names {
				ident.Name = present.Name()
			}
		}
	}
	checker := types.Config{Importer: p, IgnoreFuncBodies: true}
	released, err := checker.Check("released", files, []*ast.File{{Name: ast.NewIdent("released"), Decls: slices.Concat(shared, d.decls)}}, nil)
	if err != nil { // it names something that is gone
		return []string{name + ": " + err.Error()}
	}
	for _, change := range apidiff.Changes(released, present.Pkg()).Changes {
		if !change.Compatible {
			out = append(out, change.Message)
		}
	}
	return out
}

func isAlias(decl ast.Decl) bool {
	group, ok := decl.(*ast.GenDecl)
	if !ok {
		return false
	}
	spec, ok := group.Specs[0].(*ast.TypeSpec)
	return ok && spec.Assign.IsValid()
}
