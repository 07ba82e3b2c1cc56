package command_test

import (
	"cmp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/input/inputtest"
	"rollcall/cmd/rollcall/internal/settings"
)

func TestKinds_EveryFlagHasOneAndBehavesSo(t *testing.T) {
	inputtest.Prepare(t)
	kinds := make(map[string]input.Kind) // of the string flags, by name
	for n, more := 0, true; more; n++ {  // each case needs flags that were not given before
		more = false
		eachCommand(newRoot(t), func(c *cobra.Command, _ []string) {
			c.LocalFlags().VisitAll(func(f *pflag.Flag) {
				where, kind := c.CommandPath()+" --"+f.Name, flagKind(f)
				if kind == input.Text && f.Name != "server" {
					require.NotRegexp(t, `(?i)^(\w+ )?(file|directory|directory)\b|commas|host:port`, f.Usage, "%s needs cli.StringFlag", where)
				}
				if _, isSetting := f.Value.(*settings.Flag); isSetting { // package settings tests its cases
					return
				}
				if f.Value.Type() == "string" {
					require.Equal(t, cmp.Or(kinds[f.Name], kind), kind, "%s has another kind elsewhere", where)
					kinds[f.Name] = kind
				}
				cases := inputtest.Cases(kind)
				require.NotEmpty(t, cases, "%s has no kind", where)
				if kind == input.Word {
					cases = append(cases, inputtest.Reads("json", "JSON"))
				}
				if n < len(cases) {
					more = true
					err := cases[n].Give(f.Value)
					cases[n].Check(t, where, strings.Trim(f.Value.String(), "[]"), err, nil)
				}
			})
		})
	}
	require.Equal(t, []input.Kind{input.Path, input.Word, input.List, input.Tags}, []input.Kind{kinds["ca"], kinds["sort"], kinds["clusters"], kinds["tags"]})
}

func flagKind(f *pflag.Flag) input.Kind {
	if v, ok := f.Value.(interface{ Kind() input.Kind }); ok {
		return v.Kind()
	}
	return input.TypeKind(f.Value.Type())
}
