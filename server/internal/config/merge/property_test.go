package merge

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

// model is a configuration of similar sections, and a list of similar routes.
type model struct{ sections, routes []group }

type group struct {
	name    string
	comment bool
	fields  []field
}

type field struct {
	name  string
	value int
}

func newGroup(name string, random *rand.Rand) group {
	comment := random.IntN(4) == 0
	return group{name, comment, []field{{"enabled", 1}, {"timeout", 30 * (1 + random.IntN(2))}, {"retries", 3}}}
}

func newModel(random *rand.Rand) (m model) {
	for n := range 2 + random.IntN(3) {
		m.sections = append(m.sections, newGroup(fmt.Sprint("s", n), random))
	}
	for n := range random.IntN(4) {
		m.routes = append(m.routes, newGroup(fmt.Sprint("r", n), random))
	}
	return m
}

// edited returns the model after one to three changes. Both sides draw from the same few names and values.
func (m model) edited(random *rand.Rand) model {
	m = model{slices.Clone(m.sections), slices.Clone(m.routes)}
	for range 1 + random.IntN(3) {
		groups := &m.sections
		if random.IntN(3) == 0 {
			groups = &m.routes
		}
		*groups = editGroups(*groups, random)
	}
	return m
}

func editGroups(groups []group, random *rand.Rand) []group {
	name := fmt.Sprint("new", random.IntN(3))
	action := random.IntN(8)
	if len(groups) == 0 || action == 0 {
		if slices.ContainsFunc(groups, func(g group) bool { return g.name == name }) {
			return groups
		}
		return slices.Insert(groups, random.IntN(len(groups)+1), newGroup(name, random))
	}
	at := random.IntN(len(groups))
	fields := slices.Clone(groups[at].fields)
	n := random.IntN(len(fields))
	switch {
	case action == 1 && len(groups) > 1:
		return slices.Delete(groups, at, at+1)
	case action == 2 && len(fields) > 1:
		fields = slices.Delete(fields, n, n+1)
	case action == 3 && !slices.ContainsFunc(fields, func(f field) bool { return f.name == name }):
		fields = slices.Insert(fields, random.IntN(len(fields)+1), field{name, 30})
	default:
		fields[n].value = 30 * (1 + random.IntN(3))
	}
	groups[at].fields = fields
	return groups
}

// keys returns the settings without any parser.
func (m model) keys() map[string]string {
	keys := make(map[string]string)
	add := func(prefix string, g group) {
		for _, f := range g.fields {
			keys[prefix+"."+f.name] = fmt.Sprint(f.value)
		}
	}
	for _, g := range m.sections {
		add(g.name, g)
	}
	for n, g := range m.routes {
		keys[fmt.Sprintf("routes[%d].id", n)] = g.name
		add(fmt.Sprintf("routes[%d]", n), g)
	}
	return keys
}

func (m model) text(format string) string {
	write := func(g group, header, line, separator string) string {
		var lines []string
		for _, f := range g.fields {
			lines = append(lines, fmt.Sprintf(line, f.name, f.value))
		}
		if g.comment && format != "json" {
			header = "\n# checked\n" + header
		}
		return header + strings.Join(lines, separator)
	}
	var sections, routes []string
	for _, g := range m.sections {
		sections = append(sections, map[string]string{
			"yaml":       write(g, g.name+":\n", "  %s: %d\n", ""),
			"toml":       write(g, "["+g.name+"]\n", "%s = %d\n", ""),
			"properties": write(g, "", g.name+".%s=%d\n", ""),
			"json":       write(g, `  "`+g.name+"\": {\n", "    %q: %d", ",\n") + "\n  }",
		}[format])
	}
	for n, g := range m.routes {
		prefix := fmt.Sprintf("routes[%d].", n)
		routes = append(routes, map[string]string{
			"yaml":       write(g, "  - id: "+g.name+"\n", "    %s: %d\n", ""),
			"toml":       write(g, "[[routes]]\nid = '"+g.name+"'\n", "%s = %d\n", ""),
			"properties": write(g, prefix+"id="+g.name+"\n", prefix+"%s=%d\n", ""),
			"json":       write(g, "    {\n      \"id\": \""+g.name+"\",\n", "      %q: %d", ",\n") + "\n    }",
		}[format])
	}
	switch {
	case format == "json" && len(routes) > 0:
		sections = append(sections, "  \"routes\": [\n"+strings.Join(routes, ",\n")+"\n  ]")
		fallthrough
	case format == "json":
		return "{\n" + strings.Join(sections, ",\n") + "\n}\n"
	case format == "yaml" && len(routes) > 0:
		sections = append(sections, "routes:\n")
	}
	return strings.Join(sections, "") + strings.Join(routes, "")
}

// parseKeys reads a text without the code under test.
func parseKeys(format, text string) (map[string]string, error) {
	keys := make(map[string]string)
	if format == "properties" {
		for line := range strings.Lines(text) {
			if key, value, ok := strings.Cut(strings.TrimSpace(line), "="); ok {
				keys[key] = value
			}
		}
		return keys, nil
	}
	var document map[string]any
	unmarshal := map[string]func([]byte, any) error{"yaml": yaml.Unmarshal, "json": json.Unmarshal, "toml": toml.Unmarshal}
	err := unmarshal[format]([]byte(text), &document)
	var add func(key string, value any)
	add = func(key string, value any) {
		switch v := value.(type) {
		case map[string]any:
			for name, member := range v {
				add(strings.TrimPrefix(key+"."+name, "."), member)
			}
		case []any:
			for n, item := range v {
				add(fmt.Sprintf("%s[%d]", key, n), item)
			}
		case nil:
		default:
			keys[key] = fmt.Sprint(v)
		}
	}
	add("", document)
	return keys, err
}

// mergeKeys returns the merge by key, without the contested keys.
func mergeKeys(base, mine, theirs map[string]string) (merged map[string]string, contested []string) {
	merged = make(map[string]string)
	for _, version := range []map[string]string{base, mine, theirs} {
		for key := range version {
			switch {
			case mine[key] == base[key]:
				merged[key] = theirs[key]
			case theirs[key] == base[key], theirs[key] == mine[key]:
				merged[key] = mine[key]
			default:
				contested = append(contested, key)
			}
		}
	}
	maps.DeleteFunc(merged, func(_, value string) bool { return value == "" })
	return merged, contested
}

// cases returns the number of cases of a property test, which is larger in make test-full-size.
func cases(quick, full uint64) uint64 {
	if os.Getenv("ROLLCALL_LONG") != "" {
		return full
	}
	return quick
}

func randomVersions(seed uint64) (base, mine, theirs model) {
	random := rand.New(rand.NewPCG(seed, 0))
	base = newModel(random)
	return base, base.edited(random), base.edited(random)
}

// Each result without a conflict is proved by key here, so it needs no comparison with Git.
func TestMerge_AgreesWithTheMergeByKey(t *testing.T) {
	total := cases(1000, 30_000)
	clean := uint64(0)
	for seed := range total {
		format := []string{"yaml", "json", "properties", "toml"}[seed%4]
		base, mine, theirs := randomVersions(seed)
		v := Versions{base.text(format), mine.text(format), theirs.text(format)}
		about := fmt.Sprintf("seed %d\nbase:\n%s\nmine:\n%s\ntheirs:\n%s", seed, v.Base, v.Mine, v.Theirs)
		want, contested := mergeKeys(base.keys(), mine.keys(), theirs.keys())
		found, err := Merge(t.Context(), format, v, nil)
		require.NoError(t, err)
		if len(found.Conflicts) == 0 {
			clean++
			require.Empty(t, contested, about)
		}
		for _, choice := range []Choice{Mine, Theirs} {
			result, err := Merge(t.Context(), format, v, slices.Repeat([]Choice{choice}, len(found.Conflicts)))
			require.NoError(t, err)
			got, err := parseKeys(format, result.Content)
			require.NoError(t, err, "%s\nresult:\n%s", about, result.Content)
			wantOutside := maps.Clone(want)
			for _, c := range found.Conflicts {
				require.True(t, c.Key != "" || len(c.Mine) < len(v.Mine), "a conflict of the whole text: %s", about)
				isInside := func(key, _ string) bool {
					return key == c.Key || strings.HasPrefix(key, c.Key+".") || strings.HasPrefix(key, c.Key+"[")
				}
				maps.DeleteFunc(got, isInside)
				maps.DeleteFunc(wantOutside, isInside)
			}
			require.Equal(t, wantOutside, got, "%s\nresult of %s:\n%s", about, choice, result.Content)
		}
	}
	t.Logf("%d of %d cases have no conflict", clean, total)
	require.Greater(t, clean, total/2)
}

// Where Git has a conflict, a result without one must be the merge by key. Git's own results are no reference, because
// it moves some edits into similar sections.
func TestMerge_ByLineIsNoBolderThanGit(t *testing.T) {
	dir := t.TempDir()
	total := cases(200, 10_000)
	var clean, proved uint64
	for seed := range total {
		format := []string{"yaml", "json", "properties", "toml"}[seed%4]
		base, mine, theirs := randomVersions(seed)
		v := Versions{base.text(format), mine.text(format), theirs.text(format)}
		got, err := Merge(t.Context(), "", v, nil)
		require.NoError(t, err)
		if len(got.Conflicts) > 0 {
			continue
		}
		clean++
		for name, text := range map[string]string{"base": v.Base, "mine": v.Mine, "theirs": v.Theirs} {
			require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		}
		git := exec.CommandContext(t.Context(), "git", "merge-file", "--stdout", "mine", "base", "theirs")
		git.Dir = dir
		ofGit, err := git.Output()
		if _, conflicts := errors.AsType[*exec.ExitError](err); !conflicts {
			require.NoError(t, err)
			continue
		}
		proved++
		want, contested := mergeKeys(base.keys(), mine.keys(), theirs.keys())
		keys, err := parseKeys(format, got.Content)
		require.NoError(t, err, "seed %d", seed)
		require.Empty(t, contested, "seed %d: Git has\n%s\nand not\n%s", seed, ofGit, got.Content)
		require.Equal(t, want, keys, "seed %d", seed)
	}
	t.Logf("%d of %d cases have no conflict; Git has one in %d of those", clean, total, proved)
	require.Greater(t, clean, total/5)
}
