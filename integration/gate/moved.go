package gate

import (
	"go/token"
	"go/types"
	"path"
)

// movedPackages returns the present homes of the types of each internal package that has moved since the last release.
// No other module can name such a package, but it can use the fields and methods of its types. Empty the table after a release.
func movedPackages() map[string][]string {
	return map[string][]string{
		"rollcall/internal/copies":  {"rollcall/internal/protocol/copies"},
		"rollcall/internal/nacos":   {"rollcall/internal/protocol/nacos"},
		"rollcall/internal/syntax":  {"rollcall/internal/config/syntax"},
		"rollcall/internal/problem": {"rollcall/internal/problem", "rollcall/internal/problem/problemapi"},
	}
}

// followMoves imports a moved package as if it had left an alias for each of its types and constants.
type followMoves struct{ types.Importer }

func (f followMoves) Import(released string) (*types.Package, error) {
	homes, moved := movedPackages()[released]
	if !moved {
		return f.Importer.Import(released)
	}
	aliases := types.NewPackage(released, path.Base(released))
	for _, home := range homes {
		target, err := f.Importer.Import(home)
		if err != nil {
			return nil, err
		}
		for _, name := range target.Scope().Names() {
			switch object := target.Scope().Lookup(name).(type) {
			case *types.TypeName:
				aliases.Scope().Insert(types.NewTypeName(token.NoPos, aliases, name, object.Type()))
			case *types.Const:
				aliases.Scope().Insert(types.NewConst(token.NoPos, aliases, name, object.Type(), object.Val()))
			}
		}
	}
	aliases.MarkComplete()
	return aliases, nil
}
