package link

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func orders() naming.ServiceKey {
	return naming.ServiceKey{Namespace: "shop", Group: "G", Name: "orders"}
}

// parse reads words such as a, a' (a copy), a! (persistent), a- (disabled) and a5 (weight 5). Letters are addresses.
func parse(words string) (list instances) {
	for word := range strings.FieldsSeq(words) {
		i := naming.NewInstance("10.0.0.1", int(word[0]))
		for _, mark := range word[1:] {
			switch mark {
			case '\'':
				i.ID = i.InstanceID(orders()) + naming.CopySuffix
			case '!':
				i.Ephemeral = false
			case '-':
				i.Enabled = false
			default:
				i.Weight = float64(mark - '0')
			}
		}
		list = append(list, &i)
	}
	return list
}

func requireCopies(t *testing.T, p plan, here, there string, context any) {
	t.Helper()
	require.ElementsMatch(t, parse(here), p.copies[Here], "here: %+v", context)
	require.ElementsMatch(t, parse(there), p.copies[There], "there: %+v", context)
}

func TestPlan(t *testing.T) {
	t.Parallel()
	sites, nacos, hold := rules{}, rules{nacos: true}, rules{nacos: true, hold: time.Second}
	for _, c := range []struct {
		rules                        rules
		here, there, toHere, toThere string
		leftOut                      bool
	}{
		{rules: nacos},
		{rules: nacos, here: "a", there: "b5 c", toHere: "b5' c'", toThere: "a'"},
		{rules: nacos, here: "a b'", there: "a' b", toHere: "b'", toThere: "a'"},
		{rules: nacos, here: "a'", there: "b'"},
		{rules: nacos, here: "a-", there: "b-"},
		{rules: nacos, here: "a b", there: "a5", toHere: "a5'", toThere: "b'"},
		{rules: sites, here: "a b", there: "a5", toHere: "a5'", toThere: "a' b'"},
		{rules: rules{oneWay: true}, here: "a", there: "b", toHere: "b'"},
		{rules: hold, here: "a c'", there: "b", toHere: "a' b'", toThere: "a' b'"},
		{rules: hold, here: "a2", there: "a5", toHere: "a5'", toThere: "a2'"},
		{rules: rules{oneWay: true, hold: time.Second}, here: "a", there: "b", toHere: "a' b'"},
		{rules: nacos, there: "a!", leftOut: true},
		{rules: nacos, here: "a!", there: "a!"},
		{rules: nacos, here: "a", there: "b!", leftOut: true},
		{rules: nacos, here: "a!", there: "a0!", leftOut: true},
		{rules: nacos, here: "a!", there: "a", leftOut: true},
		{rules: nacos, here: "a!", leftOut: true},
		{rules: rules{oneWay: true}, here: "a!"},
		{rules: rules{oneWay: true}, here: "a!", there: "a0!", leftOut: true},
		{rules: rules{oneWay: true}, here: "a! b!", there: "a!", leftOut: true},
	} {
		lists := [2]instances{parse(c.here), parse(c.there)}
		requireCopies(t, c.rules.plan(orders(), lists, plan{}, time.Time{}), c.toHere, c.toThere, c)
		require.Equal(t, c.leftOut, c.rules.leavesOut(lists), "%+v", c)
		require.Equal(t, [2]instances{parse(c.here), parse(c.there)}, lists, "the lists are shared")
	}
}

func TestPlan_CopyDiffersOnlyInItsID(t *testing.T) {
	t.Parallel()
	own := naming.Instance{ID: "7", IP: "::1", Port: 80, Cluster: "east", Weight: 3, Enabled: true, Ephemeral: true}
	own.Metadata = map[string]string{"a": "b"}
	p := rules{}.plan(orders(), [2]instances{There: {&own}}, plan{}, time.Time{})
	require.Equal(t, instances{own.With(func(i *naming.Instance) { i.ID = "7#copy" })}, p.copies[Here])
}

func TestPlan_HoldKeepsAnAddressThatIsRegisteredNowhere(t *testing.T) {
	t.Parallel()
	var p plan
	for _, step := range []struct {
		second              int64
		here, there, copies string
	}{
		{0, "", "a b5", "a' b5'"},
		{100, "a' b5'", "a' b5'", "a' b5'"},
		{109, "a", "", "a' b5'"},
		{110, "a b5'", "b5'", "a'"},
		{115, "", "", "a'"},
		{124, "", "", "a'"},
		{125, "a'", "a'", ""},
	} {
		p = rules{nacos: true, hold: 10 * time.Second}.plan(orders(), [2]instances{parse(step.here), parse(step.there)}, p, time.Unix(step.second, 0))
		requireCopies(t, p, step.copies, step.copies, step)
	}
	require.Empty(t, p.heldTill)
}

func TestDifference(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		oneWay            bool
		here, there, want string
	}{
		{false, "a'", "a", " "},
		{false, "a'", "a'", " "},
		{false, "a!", "a!", " "},
		{false, "a'", "a5", "changed weight is 5 there, 1 here"},
		{false, "", "a", "missing registered there, missing here"},
		{false, "a", "", "missing registered here, missing there"},
		{false, "a'", "", "stale a copy here, but not listed there"},
		{false, "", "a!", "persistent persistent there, missing here; copy it with rollcall migrate"},
		{false, "a!", "", "persistent persistent here, missing there; run rollcall migrate for the fix"},
		{false, "b!", "a", "persistent registered there, missing here, where the service is persistent"},
		{true, "a", "", " "},
		{true, "", "a", "missing registered there, missing here"},
		{true, "a'", "", "stale a copy here, but not listed there"},
	} {
		kind, text := rules{oneWay: c.oneWay}.difference([2]instances{parse(c.here), parse(c.there)}, parse("a")[0].Key())
		require.Equal(t, c.want, kind+" "+text, "%+v", c)
	}
	with := func(m map[string]string) *naming.Instance { return &naming.Instance{Metadata: m} }
	require.Equal(t, `[metadata a is "" there, missing here metadata b is "1" there, "2" here]`,
		fmt.Sprint(changedFields(with(map[string]string{"a": "", "b": "1", "c": "1"}), with(map[string]string{"b": "2", "c": "1"}))))
}
