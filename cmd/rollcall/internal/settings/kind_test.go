package settings

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/input/inputtest"
)

func TestKinds_EverySettingBehavesSo_InEachSource(t *testing.T) {
	inputtest.Prepare(t)
	for _, s := range All() {
		cases := inputtest.Cases(s.Kind())
		require.NotEmpty(t, cases, "%s has no kind: see the tags of server.Config", s.Key)
		for word := range strings.FieldsSeq(s.tag.Get("words")) {
			if s.isText() {
				cases = append(cases, inputtest.Reads(word, strings.ToUpper(word)))
			}
		}
		if unit := s.tag.Get("unit"); unit != "" {
			cases = append(cases, inputtest.Reads("3", "3 "+unit))
		}
		for _, c := range cases {
			checkSources(t, c, s)
		}
	}
}

// checkSources gives a case to a setting in each source that can hold it.
func checkSources(t *testing.T, c inputtest.Case, s Setting) {
	t.Helper()
	check := func(where string, values givenValues, err error) {
		cfg, _, invalid := mergeSettings(nil, values, nil, nil)
		c.Check(t, where, fmt.Sprint(s.field(&cfg)), err, invalid)
	}
	flag := &Flag{Setting: s, value: s.Default}
	err := c.Give(flag)
	check("--"+s.flag(), givenValues{s.Key: flag.value}, err)
	if text := c.Texts[0]; len(c.Texts) == 1 && text != "" && text != "\xff" {
		values, err := Parse("node.yaml", s.Key+": "+strconv.Quote(text))
		check(s.Key, values, err)
		values, err = variableValues(input.Variables{s.Env(): text})
		check(s.Env(), values, err)
	}
}
