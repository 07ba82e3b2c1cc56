package adminapi

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/config/attribute"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// stateOfAll returns the contents and attributes of the main contents of a namespace.
func (n *node) stateOfAll(t *testing.T, namespace string) map[string]map[string]string {
	t.Helper()
	state := make(map[string]map[string]string)
	all := appconfig.Filter{Visible: naming.AllVisible(), Namespace: namespace, Content: func(string) bool { return true }}
	for c, err := range n.backend.Configs.All(t.Context(), all, naming.ServiceKey{}) {
		require.NoError(t, err)
		state[c.Name] = maps.Collect(attribute.Of(&c.Config).All())
		state[c.Name]["content"] = c.Content
	}
	return state
}

func (r response) batch(t *testing.T) string {
	t.Helper()
	require.Equal(t, http.StatusOK, r.status, r.body)
	var result api.Imported
	require.NoError(t, json.Unmarshal([]byte(r.body), &result))
	return result.Batch
}

func (n *node) undo(t *testing.T, batch, options string, login http.Header) response {
	t.Helper()
	return n.do(t, "POST /rollcall/v1/configs/undo?batch="+batch+options, login, nil)
}

// randomPlan applies an import, a clone or a bulk removal to a namespace, and returns its batch.
func (n *node) randomPlan(t *testing.T, random *rand.Rand, namespace string) string {
	t.Helper()
	target, kind := namespace, random.IntN(4)
	if kind == 0 {
		target = "source"
	}
	var files, metadata, names []string
	for _, name := range random.Perm(6)[:1+random.IntN(5)] {
		names = append(names, fmt.Sprint("G/", name))
		files = append(files, fmt.Sprint("G/", name), fmt.Sprint("{", random.IntN(3))) // broken, unless it is text
		fields := []string{"", ", desc: d", ", desc: '', appName: a", ", type: json", ", type: text, configTags: 'x,y'"}
		metadata = append(metadata, fmt.Sprintf("{group: G, dataId: '%d'%s}", name, fields[random.IntN(len(fields))]))
	}
	if kind == 1 {
		return n.do(t, "DELETE /rollcall/v1/configs?namespace="+namespace+"&configs="+strings.Join(names, ","), nil, nil).batch(t)
	}
	files = append(files, ".metadata.yml", "metadata: ["+strings.Join(metadata, ",")+"]")
	query := fmt.Sprintf("policy=overwrite&force=true&forceConflicts=true&namespace=%s&prune=%t", target, kind != 2)
	batch := n.importFiles(t, query, nil, files...).batch(t)
	if kind == 0 {
		return n.do(t, "POST /rollcall/v1/configs/clone?namespace=source&policy=overwrite&force=true&to="+namespace, nil, nil).batch(t)
	}
	return batch
}

func TestUndo_OfAnyPlansInReverse_GivesTheEarlierStates(t *testing.T) {
	t.Parallel()
	n := withFiles(start(t))
	n.addNamespaces(t, "source")
	for seed := range uint64(25) {
		random, namespace := rand.New(rand.NewPCG(seed, 0)), fmt.Sprint("seed", seed)
		n.addNamespaces(t, namespace)
		var batches []string
		states := []map[string]map[string]string{n.stateOfAll(t, namespace)}
		for len(batches) < 4 {
			if batch := n.randomPlan(t, random, namespace); batch != "" {
				batches, states = append(batches, batch), append(states, n.stateOfAll(t, namespace))
			}
		}
		var undone string
		for k, batch := range slices.Backward(batches) {
			require.Empty(t, n.undo(t, batch, "&dryRun=true", nil).batch(t))
			require.Equal(t, states[k+1], n.stateOfAll(t, namespace), "seed %d: a dry run", seed)
			undone = n.undo(t, batch, "", nil).batch(t)
			require.Equal(t, states[k], n.stateOfAll(t, namespace), "seed %d, batch %d", seed, k)
			require.Empty(t, n.undo(t, batch, "", nil).batch(t), "seed %d: a repetition writes nothing", seed)
		}
		n.undo(t, undone, "", nil).batch(t)
		require.Equal(t, states[1], n.stateOfAll(t, namespace), "seed %d: the undo is undone", seed)
	}
}

func TestUndo_RefusesWhatHasChangedSince(t *testing.T) {
	t.Parallel()
	n := withFiles(start(t))
	for _, name := range []string{"same", "changed", "removed", "pruned"} {
		n.storeConfig(t, "public/G/"+name, "old", "")
	}
	n.storeConfig(t, "public/G/pruned", "canary", "blue")
	files := []string{"G/same", "new", "G/changed", "new", "G/removed", "new", "G/created", "new"}
	batch := n.importFiles(t, "policy=overwrite&prune=true", nil, files...).batch(t)
	plan := n.undo(t, batch, "&dryRun=true&diff=true", nil).requireActions(t, 200,
		"changed G/changed", "removed G/created", "created G/pruned", "changed G/removed", "changed G/same")
	require.Contains(t, plan.Items[0].Diff.Content, "-new")
	require.Equal(t, []string{"the gray releases of G/pruned stay stopped: tag_blue. The history has their contents"}, plan.Warnings)

	n.storeConfig(t, "public/G/changed", "newer", "")
	n.storeConfig(t, "public/G/created", "canary", "blue")
	n.do(t, "DELETE /rollcall/v1/configs?configs=G/removed", nil, nil).batch(t)
	before := n.stateOfAll(t, "public")
	refused := n.undo(t, batch, "", nil).requireActions(t, 409,
		"pending G/pruned", "pending G/same", "refused G/changed", "refused G/created", "refused G/removed")
	require.Equal(t, "it has changed since, and is at version 3", refused.Items[2].Problem)
	n.undo(t, batch, "&partial=true&plan="+plan.Plan, nil).requireError(t, 409, api.CodeConflict, "since the plan")
	require.Equal(t, before, n.stateOfAll(t, "public"))

	n.undo(t, batch, "&partial=true", nil).requireActions(t, 200,
		"created G/pruned", "changed G/same", "skipped G/changed", "skipped G/created", "skipped G/removed")
	history, err := n.backend.Configs.History(naming.ServiceKey{Namespace: "public", Group: "G", Name: "same"})
	require.NoError(t, err)
	require.Equal(t, api.Batch{ID: history[0].Batch.ID, Kind: api.BatchUndo, Source: batch, Size: 2}, history[0].Batch)
	require.Equal(t, appconfig.Restored, history[0].Action)
	require.EqualValues(t, 1, history[0].Origin)
	for _, unknown := range []string{"x", "20200101-000000-aaaaaa", batch[:len(batch)-1]} {
		n.undo(t, unknown, "", nil).requireError(t, 404, api.CodeNotFound, "")
	}
}

func TestUndo_NeedsEachConfiguration_AndNamesNoneThatIsHidden(t *testing.T) {
	t.Parallel()
	n := withFiles(guarded(t))
	for user, rule := range map[string][2]string{"all": {"*", "rw"}, "half": {"open", "rw"}, "viewer": {"*", "r"}, "none": {"other", "rw"}} {
		require.NoError(t,
			n.backend.Accounts.AddRule(t.Context(), n.backend.Router.Direct(), user, "public:*:config/"+rule[0], rule[1]))
		require.NoError(t, n.backend.Accounts.AddUser(t.Context(), user, "", user))
	}
	batch := n.importFiles(t, "", n.login(t, "all"), "G/open", "1", "G/secret", "1").batch(t)
	r := n.undo(t, batch, "", n.login(t, "half"))
	r.requireError(t, 409, api.CodeConflict, "1 of its 2 configurations are unknown")
	require.NotContains(t, r.body, "secret")
	n.undo(t, batch, "", n.login(t, "viewer")).requireError(t, 403, api.CodeForbidden, "")
	n.undo(t, batch, "", n.login(t, "none")).requireError(t, 404, api.CodeNotFound, "")
	require.NotContains(t, n.do(t, "GET /rollcall/v1/configs/batches", n.login(t, "none"), nil).body, batch)
	require.Contains(t, n.do(t, "GET /rollcall/v1/configs/batches", n.login(t, "viewer"), nil).body, batch)
	require.Len(t, n.stateOfAll(t, "public"), 2)
}
