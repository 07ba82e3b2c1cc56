package adminapi

import (
	"cmp"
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
	"rollcall/internal/config/bundle"
)

// editor is a user with an outdated view of the configuration a. Each edit adds a line that nobody else writes.
type editor struct {
	configCaller
	name  string
	draft api.ConfigState // the version that was read last, with the edits

	file, exported string
	source         string // of its files
}

// attempt is a write that can be repeated with a confirmation.
type attempt struct {
	by        *editor
	kind      string
	confirmed int64 // the version that the user discards; an apply discards all
	send      func(confirmed int64) response
}

// contest has two users write through every way that has a base, and judges each acknowledged write.
type contest struct {
	*rand.Rand
	t        *testing.T
	admin    configCaller
	approver *configCaller // nil: changes need no approval
	open     map[string]attempt

	lines   int
	live    map[string]api.ConfigState  // by the name of the release
	changed map[string]map[string]int64 // by release and line: the version that has last added or removed the line
	authors map[string]string           // by release: who has last changed its content
	applied map[string]int64            // by user: the newest version that their apply has written or found equal
	counts  map[string]int
}

func TestConflicts_TwoUsersInAnyOrder_LoseNoChangeUnasked(t *testing.T) {
	t.Parallel()
	counts := make(map[string]int)
	for seed := range uint64(8) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			admin := startConfigs(t)
			withFiles(admin.node)
			admin.patch("a", `{"content":"first\n"}`)
			c := &contest{
				Rand: rand.New(rand.NewPCG(seed, 0)), t: t, admin: admin, counts: counts,
				open: map[string]attempt{}, changed: map[string]map[string]int64{}, authors: map[string]string{},
				applied: map[string]int64{},
			}
			var users []*editor
			for _, name := range []string{"anna", "ben"} {
				e := &editor{configCaller: admin.as(name, "public:*:*", "rw"), name: name, draft: admin.read("a").ConfigState}
				e.export()
				users = append(users, e)
			}
			if seed%2 == 1 {
				c.approver = new(admin.as("lead", "public:*:*", "rw"))
				askConfigs[api.Namespace](admin, "PATCH namespaces?namespace=public", `{"approvers":"lead"}`)
			}
			c.live = c.readLive()
			for range 150 {
				c.step(users[c.IntN(2)])
			}
		})
	}
	for _, kind := range []string{"apply", "promote", "release"} {
		for _, outcome := range []string{"written", "refused", "confirmed"} {
			require.Positive(t, counts[kind+" "+outcome], "%s %s in %v", kind, outcome, counts)
		}
	}
}

func (e *editor) export() {
	r := e.do(e.t, "GET "+prefix+"configs/export", e.login, nil)
	b, err := bundle.ReadZip(strings.NewReader(r.body), int64(len(r.body)), bundle.Options{})
	require.NoError(e.t, err)
	e.source = cmp.Or(e.source, b.Source) // as in a directory
	b.Files[0].Exported[0].Source = e.source
	e.exported = b.Files[0].Exported.String()
	e.file, err = b.Files[0].Content()
	require.NoError(e.t, err)
}

func (c *contest) readLive() map[string]api.ConfigState {
	main := c.admin.read("a")
	live := map[string]api.ConfigState{"": main.ConfigState}
	for _, r := range main.Releases {
		live[r.Release] = c.admin.read(fmt.Sprint("a&number=", r.Number)).ConfigState
	}
	return live
}

func (c *contest) anyLive() api.ConfigState {
	names := slices.Sorted(maps.Keys(c.live))
	return c.live[names[c.IntN(len(names))]]
}

func (c *contest) newLine() string {
	c.lines++
	return fmt.Sprintln("line", c.lines)
}

func (c *contest) step(e *editor) {
	propose := c.approver != nil
	withBody := func(request string, fields map[string]any) func(int64) response {
		return func(confirmed int64) response {
			maps.Copy(fields, map[string]any{"note": "why", "propose": propose, "discard": confirmed})
			body, err := json.Marshal(fields)
			require.NoError(c.t, err)
			return e.ask(request, string(body))
		}
	}
	switch main := c.live[""]; c.IntN(12) {
	case 0, 1:
		e.draft = c.anyLive()
	case 2:
		e.export()
	case 3:
		if e.draft.Release == "" {
			fields := map[string]any{"content": e.draft.Content + c.newLine(), "ifNumber": e.draft.Number}
			c.try(attempt{by: e, kind: "edit", send: withBody("PATCH config?dataId=a", fields)})
		}
	case 4, 5:
		rule := []api.ConfigRule{{Tag: "x"}, {Tag: "y"}, {Addresses: "127.0.0.1"}}[c.IntN(3)]
		fields := map[string]any{"rule": rule, "content": e.draft.Content + c.newLine(), "base": e.draft.Number}
		c.try(attempt{by: e, kind: "release", send: withBody("PUT config/release?dataId=a", fields)})
	case 6, 7:
		if name := c.anyLive().Release; name != "" {
			c.try(attempt{by: e, kind: "promote", send: func(confirmed int64) response {
				const query = "dataId=a&release=%s&ifNumber=%d&discard=%d&note=why&propose=%t"
				return e.ask("POST config/release/promote?"+fmt.Sprintf(query, name, main.Number, confirmed, propose), "")
			}})
		}
	case 8:
		if main.Previous != 0 {
			fields := map[string]any{"number": main.Previous, "ifNumber": main.Number}
			c.try(attempt{by: e, kind: "rollback", send: withBody("POST config/restore?dataId=a", fields)})
		}
	default:
		if c.IntN(2) == 0 {
			e.file += c.newLine()
		}
		c.try(attempt{by: e, kind: "apply", send: func(confirmed int64) response {
			query := fmt.Sprintf("policy=overwrite&note=why&propose=%t&forceConflicts=%t", propose, confirmed != 0)
			metadata := "metadata: [{group: DEFAULT_GROUP, dataId: a, exported: " + e.exported + "}]"
			return e.importFiles(c.t, query, e.login, "DEFAULT_GROUP/a", e.file, ".metadata.yml", metadata)
		}})
	}
	for _, id := range slices.Sorted(maps.Keys(c.open)) {
		if c.IntN(3) > 0 {
			c.approve(id)
		}
	}
}

// answer has the fields of all results and errors that tell of a conflict.
type answer struct {
	Proposal            string
	Conflict, Discarded *api.Conflict
	Items               []api.ImportedConfig
	Result              api.Imported
}

func (a answer) named() (numbers []int64) {
	conflicts := []*api.Conflict{a.Conflict, a.Discarded}
	for _, i := range slices.Concat(a.Items, a.Result.Items) {
		conflicts = append(conflicts, i.Conflict)
	}
	for _, conflict := range slices.DeleteFunc(conflicts, func(c *api.Conflict) bool { return c == nil }) {
		for _, v := range conflict.Changes {
			numbers = append(numbers, v.Number)
		}
	}
	return numbers
}

// try sends a write, and confirms a third of the conflicts.
func (c *contest) try(a attempt) {
	r := a.send(a.confirmed)
	got := parsed[answer](c.t, r.body)
	switch named := got.named(); {
	case r.status != http.StatusOK:
		require.Equal(c.t, http.StatusConflict, r.status, r.body)
		require.Zero(c.t, a.confirmed, r.body)
		require.Equal(c.t, c.live, c.readLive(), "a refusal writes nothing")
		c.counts[a.kind+" refused"]++
		if len(named) > 0 && c.IntN(3) == 0 {
			a.confirmed = named[0]
			c.try(a)
		}
	case got.Proposal != "":
		c.open[got.Proposal] = a
	default:
		c.judge(a, named)
	}
}

// approve judges a proposal by what its approver is shown.
func (c *contest) approve(id string) {
	a := c.open[id]
	delete(c.open, id)
	review := askConfigs[api.ProposalReview](*c.approver, "GET proposal?id="+id, "")
	if !review.Outdated {
		askConfigs[api.ProposalReview](*c.approver, "POST proposal/approve?id="+id, "{}")
		c.judge(a, answer{Discarded: review.Changes.Items[0].Discarded}.named())
		return
	}
	require.Equal(c.t, http.StatusConflict, c.approver.ask("POST proposal/approve?id="+id, "{}").status)
	askConfigs[api.ProposalReview](*c.approver, "POST proposal/reject?id="+id, "{}")
}

// judge requires a reason for each line whose last change an acknowledged write has reverted.
func (c *contest) judge(a attempt, named []int64) {
	require.Equal(c.t, a.confirmed != 0, len(named) > 0, "only a confirmed write discards something")
	before := c.live
	c.live = c.readLive()
	for name, now := range c.live {
		old := before[name]
		if old.Number == 0 || c.changed[name] == nil {
			c.changed[name] = map[string]int64{}
		}
		was, is := slices.Collect(strings.Lines(old.Content)), slices.Collect(strings.Lines(now.Content))
		for _, line := range slices.Concat(was, is) {
			if slices.Contains(was, line) == slices.Contains(is, line) {
				continue
			}
			if reverted := c.changed[name][line]; reverted != 0 {
				ownApply := a.kind == "apply" && reverted <= c.applied[a.by.name]
				// A release lasts for one rollout, so only its last author is asked.
				ownRelease := name != "" && (c.authors[name] == a.by.name || slices.Contains(named, old.Number))
				require.True(c.t, slices.Contains(named, reverted) || ownApply || ownRelease || a.kind == "rollback",
					"the %s of %s reverts version %d in %q, and names only %v", a.kind, a.by.name, reverted, line, named)
			}
			c.changed[name][line] = now.Number
		}
		if old.Content != now.Content {
			c.authors[name] = a.by.name
		}
	}
	if a.kind == "apply" {
		c.applied[a.by.name] = c.live[""].Number
	}
	c.counts[a.kind+map[bool]string{false: " written", true: " confirmed"}[a.confirmed != 0]]++
}

func TestConflicts_WithoutReadPermission_TestNoGuess(t *testing.T) {
	t.Parallel()
	c := startConfigs(t)
	withFiles(c.node)
	blind := c.as("pipeline", "public:*:*", "w")
	apply := func(content string) response {
		return c.importFiles(t, "policy=overwrite&dryRun=true", blind.login, "DEFAULT_GROUP/a", content)
	}
	c.importFiles(t, "", blind.login, "DEFAULT_GROUP/a", "old").requireActions(t, 200, "created DEFAULT_GROUP/a")
	c.patch("a", `{"content":"secret"}`)
	require.Equal(t, apply("guess").body, apply("secret").body)
	apply("guess").requireActions(t, 409, "refused DEFAULT_GROUP/a")
	require.NotContains(t, apply("guess").body, "admin")

	c.release("a", "secret")
	release := func(content string) response {
		return blind.ask("PUT config/release?dataId=a", `{"rule":{"tag":"eu"},"dryRun":true,"content":"`+content+`"}`)
	}
	require.Equal(t, release("guess").body, release("secret").body)
	release("guess").requireError(t, 409, api.CodeConflict, "discard version 3")

	askConfigs[api.ConfigChanged](blind, "PUT config/release?dataId=a", `{"rule":{"tag":"own"},"content":"rotated"}`)
	c.patch("a", `{"content":"rotated"}`)
	blind.ask("POST config/release/promote?dataId=a&release=tag_own&dryRun=true", "").requireError(t, 409, api.CodeConflict, "discard version 5")
}

func TestConflicts_AConfirmationCoversOnlyTheVersionThatItNames(t *testing.T) {
	t.Parallel()
	c := startConfigs(t)
	c.patch("a", `{"content":"1"}`)
	c.release("a", "gray")
	c.patch("a", `{"content":"3"}`)
	c.patch("a", `{"content":"4"}`)
	for _, query := range []string{"ifNumber=4", "discard=3", "discard=-1", "dryRun=true"} {
		c.ask("POST config/release/promote?dataId=a&"+query, "").requireError(t, 409, api.CodeConflict, "version 4 (changed by admin")
	}
	promoted := askConfigs[api.ConfigChanged](c, "POST config/release/promote?dataId=a&discard=4", "")
	require.Equal(t, []int64{4, 3}, answer{Discarded: promoted.Discarded}.named())
}

func TestConflicts_IfRelease_EndsOnlyTheVersionThatItNames(t *testing.T) {
	t.Parallel()
	for _, end := range []string{"POST config/release/promote", "DELETE config/release"} {
		c := startConfigs(t)
		c.patch("a", `{"content":"1"}`)
		c.release("a", "reviewed")
		c.release("a", "unseen")
		c.ask(end+"?dataId=a&ifRelease=2", "").requireError(t, 409, api.CodeConflict, "version 2 is not the live version")
		c.ask(end+"?dataId=a&ifRelease=", "").requireError(t, 400, api.CodeInvalid, "ifRelease")
		require.Len(t, c.read("a").Releases, 1)
		askConfigs[api.ConfigChanged](c, end+"?dataId=a&ifRelease=3", "")
		require.Empty(t, c.read("a").Releases)
	}
}

func TestPropose_ARepeatedRequestStoresOneProposal(t *testing.T) {
	t.Parallel()
	n := newTeam(t)
	const request = "PATCH config?namespace=shop&dataId=a.yaml"
	id := n.propose(t, "shop", request, changeOfA)
	require.Equal(t, id, n.propose(t, "shop", request, changeOfA))
	require.NotEqual(t, id, n.propose(t, "lead", request, changeOfA))
	require.NotEqual(t, id, n.propose(t, "shop", request, strings.Replace(changeOfA, "a: 2", "a: 3", 1)))
	require.NotEqual(t, id, n.propose(t, "shop", request, strings.Replace(changeOfA, "{", `{"description":"other",`, 1)))
	n.as(t, "shop", "POST proposal/reject?id="+id, "{}")
	require.NotEqual(t, id, n.propose(t, "shop", request, changeOfA))
	n.try(t, "lead", "POST proposal/approve?id="+id, "{}").requireError(t, 409, api.CodeConflict, "was withdrawn by shop")
}
