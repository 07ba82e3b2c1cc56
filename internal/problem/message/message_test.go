package message

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestTextAt_RendersAMessageFromItsJSON(t *testing.T) {
	t.Parallel()
	now := time.Date(2030, 1, 2, 10, 0, 0, 0, time.UTC)
	for want, m := range map[string]*api.Message{
		"":                nil,
		"of.the-future":   {Code: "of.the-future"},
		"{detail} [a|b]":  Plain("{detail} [a|b]"),
		"drained":         New("enabled.drained", "detail", "", "until", time.Time{}),
		"n1, n2 agree":    New("nodes.agree", "nodes", []string{"n1", "n2"}),
		"n1 is not ready": New("node.not-ready", "node", "n1", "reason", Plain("")),

		"drained: x, until 10:00:00 UTC":         New("enabled.drained", "detail", "x", "until", now.In(time.FixedZone("", 3600))),
		"drained, until 2030-01-03 10:00:00 UTC": New("enabled.drained", "until", now.AddDate(0, 0, 1)),
		"2 drained, 1 with weight 0":             New("service.out-of-traffic", "disabled", NonZero(0), "drained", NonZero(2), "noWeight", 1),
		"There are no problems, but a, and b.":   New("summary.only-notices", "notices", []*api.Message{Plain("a"), Plain("b")}),

		"1 instance cannot be checked with these settings":  New("service.check-misconfigured", "count", 1),
		"2 instances cannot be checked with these settings": New("service.check-misconfigured", "count", 2),
	} {
		encoded, err := json.Marshal(m)
		require.NoError(t, err)
		var decoded *api.Message
		require.NoError(t, json.Unmarshal(encoded, &decoded))
		require.Equal(t, want, TextAt(decoded, now))
	}
}

// Webhooks render a message without its details.
func TestTemplates_HaveDetailsInOptionalClauses(t *testing.T) {
	t.Parallel()
	optional := regexp.MustCompile(`\[[^]]*\]`)
	for code, template := range templates() {
		required := optional.ReplaceAllString(template, "")
		require.NotRegexp(t, `.\{(detail|reason|advice)\}|\{(detail|reason|advice)\}.`, required, code)
	}
}

// inspectModule visits the syntax of the files, without tests, that may build messages or their texts.
func inspectModule(t *testing.T, visit func(at string, n ast.Node)) {
	t.Helper()
	files := token.NewFileSet()
	require.NoError(t, filepath.WalkDir("../../..", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == "bin", entry.Name() == "node_modules", entry.Name() == ".git" && entry.IsDir():
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go"), strings.HasSuffix(path, "_test.go"):
			return nil
		}
		source, err := os.ReadFile(path)
		if err != nil || !bytes.Contains(source, []byte(`"rollcall/api"`)) && !bytes.Contains(source, []byte(`"rollcall/internal/problem/message"`)) {
			return err
		}
		file, err := parser.ParseFile(files, path, source, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for n := range ast.Preorder(file) {
			if call, ok := n.(*ast.CallExpr); ok && file.Name.Name == "message" {
				call.Fun = &ast.SelectorExpr{X: file.Name, Sel: ast.NewIdent(types.ExprString(call.Fun))}
			}
			visit(files.Position(n.Pos()).String(), n)
		}
		return nil
	}))
}

func TestCatalog_MatchesAllCalls(t *testing.T) {
	t.Parallel()
	unused := maps.Clone(catalog)
	inspectModule(t, func(at string, n ast.Node) {
		call, ok := n.(*ast.CallExpr)
		if !ok || types.ExprString(call.Fun) != "message.New" {
			return
		}
		literal := func(arg int) string {
			text, err := strconv.Unquote(types.ExprString(call.Args[arg]))
			require.NoError(t, err, "%s: codes and names must be literals", at)
			return text
		}
		code := literal(0)
		require.NotEmpty(t, catalog[code], "%s: the catalog lacks %s", at, code)
		require.Equal(t, 1, len(call.Args)%2, "%s: a name has no value", at)
		delete(unused, code)
		var names []string
		for arg := 1; arg < len(call.Args); arg += 2 {
			names = append(names, literal(arg))
		}
		placeholders := make(map[string]bool)
		for _, match := range regexp.MustCompile(`\{(\w+)(?::([^}]*))?\}`).FindAllStringSubmatch(catalog[code], -1) {
			placeholders[match[1]] = true
		}
		require.ElementsMatch(t, slices.Collect(maps.Keys(placeholders)), names, "%s: placeholders and parameters of %s", at, code)
	})
	require.Empty(t, unused, "unused codes")
}

func TestProblemsAndSteps_AreBuiltWithMessages(t *testing.T) {
	t.Parallel()
	required := map[string][]string{"api.Problem": {"TextMessage", "RemedyMessage"}, "api.Step": {"TextMessage"}}
	checked := 0
	inspectModule(t, func(at string, n ast.Node) {
		outer, ok := n.(*ast.CompositeLit)
		if !ok || outer.Type == nil {
			return
		}
		name, isSlice := strings.CutPrefix(types.ExprString(outer.Type), "[]")
		values := []ast.Expr{outer}
		if isSlice {
			values = outer.Elts
		}
		for _, value := range values {
			literal, ok := value.(*ast.CompositeLit)
			if !ok || required[name] == nil || len(literal.Elts) == 0 {
				continue
			}
			var fields []string
			for _, e := range literal.Elts {
				if field, ok := e.(*ast.KeyValueExpr); ok {
					fields = append(fields, types.ExprString(field.Key))
				}
			}
			require.Subset(t, fields, required[name], at)
			checked++
		}
	})
	require.GreaterOrEqual(t, checked, len(required))
}

// Programs compare problems with ==, and use them as keys of maps.
func TestProblem_DecodedTwice_IsEqual(t *testing.T) {
	t.Parallel()
	text := New("node.dead-voter", "state", New("node.down", "node", "<n3>"))
	sent := Problem(api.ProblemDeadVoter, text, nil)
	encoded, err := json.MarshalIndent(sent, "", "  ")
	require.NoError(t, err)
	require.Contains(t, string(encoded), `"textMessage": {`)
	require.NotContains(t, string(encoded), "remedyMessage")
	var received api.Problem
	require.NoError(t, json.Unmarshal(encoded, &received))
	require.Len(t, map[api.Problem]bool{sent: true, received: true}, 1)
	require.Equal(t, sent.Text, Text(received.TextMessage.Decode()))
}
