package gate

import (
	"cmp"
	"go/token"
	"go/types"
	"path"
)

// movedPackages returns the present path of each internal package that had another one in the last release. No other
// module can name such a package, but it can use the fields and methods of its types. Empty both tables after a release.
func movedPackages() map[string]string {
	return map[string]string{}
}

// releasedNames returns the name that a renamed type had in the last release, by its present path and name.
func releasedNames() map[string]string {
	return map[string]string{}
}

// followMoves imports a moved package as if it had left an alias for each of its types and constants.
type followMoves struct{ types.Importer }

func (f followMoves) Import(released string) (*types.Package, error) {
	present, moved := movedPackages()[released]
	if !moved {
		return f.Importer.Import(released)
	}
	target, err := f.Importer.Import(present)
	if err != nil {
		return nil, err
	}
	aliases := types.NewPackage(released, path.Base(released))
	for _, name := range target.Scope().Names() {
		switch object := target.Scope().Lookup(name).(type) {
		case *types.TypeName:
			alias := cmp.Or(releasedNames()[present+"."+name], name)
			aliases.Scope().Insert(types.NewTypeName(token.NoPos, aliases, alias, object.Type()))
		case *types.Const:
			aliases.Scope().Insert(types.NewConst(token.NoPos, aliases, name, object.Type(), object.Val()))
		}
	}
	aliases.MarkComplete()
	return aliases, nil
}
