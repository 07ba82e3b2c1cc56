package adminapi

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/endpoint"
)

// The compiler checks the types of a route, but not that a declaration has one.
func TestTable_ServesEachDeclaredEndpointOnce(t *testing.T) {
	t.Parallel()
	var served []string
	for _, r := range New(nil).Routes {
		served = append(served, r.Method+" "+r.Path)
	}
	require.ElementsMatch(t, declaredEndpoints(t), served)
}

// declaredEndpoints returns the method and the full path of each literal in package endpoint.
func declaredEndpoints(t *testing.T) (routes []string) {
	t.Helper()
	names, err := filepath.Glob("../../../../internal/endpoint/*.go")
	require.NoError(t, err)
	for _, name := range names {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		require.NoError(t, err)
		for node := range ast.Preorder(file) {
			if literal, ok := node.(*ast.CompositeLit); ok {
				route := endpoint.Route{Method: stringField(t, literal, "Method"), Path: stringField(t, literal, "Path")}
				routes = append(routes, route.String())
			}
		}
	}
	return routes
}

// stringField returns the value that a struct literal gives to a field, or "" if it gives none.
func stringField(t *testing.T, literal *ast.CompositeLit, name string) string {
	t.Helper()
	for _, element := range literal.Elts {
		if field := element.(*ast.KeyValueExpr); field.Key.(*ast.Ident).Name == name {
			value, err := strconv.Unquote(field.Value.(*ast.BasicLit).Value)
			require.NoError(t, err)
			return value
		}
	}
	return ""
}
