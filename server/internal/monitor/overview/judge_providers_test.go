package overview

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestJudge_ListsTheNodesWhoseProvidersDiffer(t *testing.T) {
	for providers, want := range map[string]string{ // of three nodes; ? does not answer
		",,":                      "",
		"a:1 b:1,a:1 b:1,a:1 b:1": "",
		"a:1,a:1,?":               "",
		"a:1,a:1,":                "a is missing on n3",
		"a:1,,?":                  "a is missing on n2",
		"a:2,a:1,a:1":             "a has different settings on n1 than on n2, n3",
		"a:3,a:2,a:1":             "a has different settings on n2 than on n1; a has different settings on n3 than on n1",
		"a:1 b:1,a:1,a:2":         "a has different settings on n3 than on n1, n2; b is missing on n2, n3",
	} {
		all := sound(3)
		for k, own := range strings.Split(providers, ",") {
			if own == "?" {
				all[k].Role = "unknown"
			} else {
				all[k].Providers = strings.Fields(own)
			}
		}
		v, got := overviewOf(all), ""
		for _, p := range v.Problems {
			if p.Code == api.ProblemProvidersDiffer {
				got = strings.TrimPrefix(p.Text, "the nodes have different identity providers: ")
			}
		}
		require.Equal(t, want, got, providers)
		require.Equal(t, !strings.Contains(providers, "?"), resultOf(v) == "ok", providers)
	}
}
