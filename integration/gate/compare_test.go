package gate

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// tree loads a module m with the packages sdk, wire and api.
func tree(t *testing.T, sources map[string]string) *packages {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module m\ngo 1.26\n"), 0o600))
	for name, text := range sources {
		require.NoError(t, os.MkdirAll(filepath.Join(dir, name), 0o750))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name, "x.go"), []byte("package "+filepath.Base(name)+"\n"+text), 0o600))
	}
	return loadPackages(t, dir, "m")
}

func TestLoadPackages_FindsWhatAnotherModuleCanImport(t *testing.T) {
	p := tree(t, map[string]string{"sdk": `import _ "errors"`, "sdk/deep": "", "sdk/internal/wire": "", "internal": "", "main": "func main() {}"})
	require.ElementsMatch(t, []string{"m/sdk", "m/sdk/deep"}, p.importable)
}

func TestIncompatible_NamesBreaksOnly(t *testing.T) {
	const node = "type Node struct { Name string; Role Role }\nfunc (Node) Alive() bool { return true }\n"
	released := map[string]string{
		"sdk": `import "m/wire"
			const Weight = 1.0
			type Client struct{ secret string }
			func (*Client) Nodes(limit int) []wire.Node { return nil }
			type Store interface{ Get() string }
			type source interface{ Read() string }
			func Load(source) {}
			type List[T any] struct{ Items []T }
			func (List[T]) First() (t T) { return }
			`,
		"wire": node + "type Role int\nconst Leader Role = 1\ntype Unnamed struct{ A int }\n",
		"api":  "",
	}
	was := tree(t, released)
	api := declarations(t, was.publicAPI(t, "m/sdk"))

	replace := func(pkg, before, after string) map[string]string {
		require.Contains(t, released[pkg], before)
		return map[string]string{pkg: strings.Replace(released[pkg], before, after, 1)}
	}
	moved := func(fields string) map[string]string {
		return map[string]string{
			"wire": "import \"m/api\"\ntype Node = api.Member\ntype Role = api.Role\nconst Leader = api.Leader\n",
			"api":  "type Member struct {" + fields + "}\nfunc (Member) Alive() bool { return true }\ntype Role int\nconst Leader Role = 1\n",
		}
	}
	for name, c := range map[string]struct {
		changed map[string]string
		want    string // empty: compatible
	}{
		"nothing":                        {},
		"a field is added":               {replace("wire", "Name string", "Name, Zone string"), ""},
		"a private field is renamed":     {replace("sdk", "secret", "token"), ""},
		"a type outside the API is gone": {replace("wire", "Unnamed", "Other"), ""},
		"a type moves behind an alias":   {moved("Name string; Role Role"), ""},
		"a moved type loses a field":     {moved("Role Role"), "go m/wire: Member.Name: removed"},
		"a method is gone":               {replace("sdk", "Nodes", "Members"), "go m/sdk: (*Client).Nodes: removed"},
		"a generic method is gone":       {replace("sdk", "First", "Last"), "First: removed"},
		"a parameter changes":            {replace("sdk", "limit int", "limit uint"), "(*Client).Nodes: changed"},
		"an interface grows":             {replace("sdk", "Get() string", "Get() string; Put()"), "Store.Put: added"},
		"an unexported interface grows":  {replace("sdk", "Read() string", "Read() string; Close()"), "Close: added"},
		"a named type loses a method":    {replace("wire", "Alive", "Up"), "go m/wire: Node.Alive: removed"},
		"its constant is gone":           {replace("wire", "Leader", "Chief"), "go m/wire: Leader: removed"},
		"it cannot be compared any more": {replace("wire", "Name string", "Name string; tags []string"), "comparable"},
		"a namesake replaces a type": {map[string]string{
			"sdk": strings.NewReplacer(`"m/wire"`, `"m/api"`, "wire.Node", "api.Node").Replace(released["sdk"]), "api": released["wire"],
		}, "(*Client).Nodes: changed"},
	} {
		t.Run(name, func(t *testing.T) {
			sources := maps.Clone(released)
			maps.Copy(sources, c.changed)
			changes := tree(t, sources).incompatible(t, api)
			if c.want == "" {
				require.Empty(t, changes)
			} else {
				require.Contains(t, strings.Join(changes, "\n"), c.want)
			}
		})
	}
}
