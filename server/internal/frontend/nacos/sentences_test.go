package nacos

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/frontend/nacostext"
)

func TestText(t *testing.T) {
	config := func(id string) error { return appconfig.CheckKey(naming.ServiceKey{Group: "g", Name: id}) }
	idle := func(entry, value string) error {
		return &naming.InvalidError{Rule: naming.RuleNoEffect, Field: entry, Value: value, Text: "no effect"}
	}
	for _, c := range []struct {
		err  error
		want string
	}{
		{naming.CheckIP(""), "Param 'ip' is required."},
		{naming.CheckIP(" a"), "Param 'ip' is illegal, ' a' should have no blanks around it."},
		{naming.CheckIP("{field}"), "Param 'ip' is illegal, '{field}' is neither an IP address nor a host name."},
		{naming.CheckIP("a:80"), "Param 'ip' is illegal, 'a:80' is neither an IP address nor a host name. Give the host alone, without scheme, port or path."},
		{naming.CheckNamespace("a b"), "Param 'namespaceId/tenant' is illegal, illegal characters should not appear in the param."},
		{config(strings.Repeat("a", 257)), "Param 'dataId' is illegal, the param length should not exceed 256."},
		{config(""), "invalid dataId : "},
		{
			fmt.Errorf("register: %w", naming.CheckWeight(-1)),
			"instance format invalid: The weights range from 0.0 to 10000.0",
		},
		{fmt.Errorf("register: %w", &naming.InvalidError{Text: "own"}), "register: own"},
		{&naming.InvalidError{Rule: naming.RuleRequired, Field: "ip", Element: "instances[2]", Text: "own (instances[2])"}, "Param 'ip' is required. (instances[2])"},
		{&naming.InvalidError{Field: "ip", Element: "instances[2]", Text: "own (instances[2])"}, "own (instances[2])"},
		{idle("defaultCacheMillis", "x"), `For input string: "x"`},
		{idle("defaultCacheMillis", "999"), "min default cache time  is too small(<1000)"},
		{idle("defaultCacheMillis", "1000"), "no effect"},
		{&access.RefusedError{Reason: access.ReasonExpired, Text: "own"}, "token expired!"},
		{&access.RefusedError{Reason: access.ReasonAddress, Text: "Wait"}, "user not found! Wait"},
		{&access.RefusedError{Text: "busy", Busy: true}, "busy"},
		{appconfig.ErrChanged, "Cas publish fail, server md5 may have changed."},
	} {
		require.Equal(t, c.want, Text(c.err))
	}
}

func TestRefusal_KeepsTheAnswerOfAHandler(t *testing.T) {
	a := Refusal(appconfig.CheckKey(naming.ServiceKey{})).Thrown()
	require.Equal(t, "caused: invalid dataId : ;", a.Wrapped)
	require.Equal(t, a, Refusal(a))
}

func TestServicePage_LargestNumberAndSizeSelectAll(t *testing.T) {
	require.EqualValues(t, 1, ServicePage(math.MaxInt32, math.MaxInt32))
	require.EqualValues(t, math.MaxInt32, ServicePage(math.MaxInt32, 10))
	require.EqualValues(t, 2, ServicePage(2, math.MaxInt32))
}

// The strings of the core contain no part of a translated sentence, and no typical words of other ones.
func TestCore_HasNoSentenceOfNacos(t *testing.T) {
	banned := []string{"Param '", "is illegal", "not found!", "not exist!", "already exist!", "too small(<", "Service{", "curl ", "#true", "caused: ", "errCode"}
	for _, sentence := range slices.Concat(slices.Collect(nacostext.Templates()), slices.Collect(maps.Values(refusals)), []string{changed}) {
		for _, part := range regexp.MustCompile(`\{ ?[a-z]+\}`).Split(sentence, -1) {
			if part = strings.TrimSpace(part); len(part) >= len("token invalid!") {
				banned = append(banned, part)
			}
		}
	}
	for _, dir := range []string{"../../../../naming", "../../service/registry", "../../service/presence", "../../access", "../../config/appconfig"} {
		names, err := filepath.Glob(dir + "/*.go")
		require.NoError(t, err)
		require.NotEmpty(t, names, dir)
		for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
			require.NoError(t, err)
			for node := range ast.Preorder(file) {
				if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
					text, err := strconv.Unquote(literal.Value)
					require.NoError(t, err)
					for _, part := range banned {
						require.NotContains(t, text, part, "%s: give the error a rule, and add the sentence to package nacostext", name)
					}
				}
			}
		}
	}
}
