package appconfig

import (
	"context"
	"crypto/md5"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
)

const (
	contestedConfigs = 12 // few, so that writers compete
	pendingProposals = 4  // few, so that deciders compete
	grayTag          = "blue"
)

func contestedID(n int) string { return fmt.Sprintf("c%d.yaml", n) }

func checksumOf(content string) string {
	return fmt.Sprintf("%x", md5.Sum([]byte(content))) //nolint:gosec // the protocol's checksum
}

// approvalRun is a team that changes configurations at all nodes, and records what it is told.
type approvalRun struct {
	nodes     []*Node
	team      []colleague
	contents  atomic.Int64 // makes each content unique
	decisions atomic.Int64
	cancel    context.CancelFunc
	wg        sync.WaitGroup

	mu       sync.Mutex
	evidence approvalEvidence
	newest   map[string]int64 // acknowledged version, by data ID
	pending  []string         // proposals that may need a decision
	batch    string           // the last one that was written
}

// startApprovalRun starts one client for each user and node, so that a paused node stops no user.
func startApprovalRun(t *testing.T, c *Cluster, seed uint64) *approvalRun {
	t.Helper()
	r := &approvalRun{nodes: c.Nodes, newest: map[string]int64{}}
	r.team = addColleagues(t, c.Nodes[0], 3, "ann", "ben", "cat", "dan", "eve")
	r.evidence = approvalEvidence{approvers: []string{"ann", "ben", "cat"}, proposals: map[string]*seenProposal{}}
	var ctx context.Context
	ctx, r.cancel = context.WithCancel(t.Context())
	clients := uint64(0)
	repeat := func(most time.Duration, step func(*rand.Rand)) {
		clients++
		random := rand.New(rand.NewPCG(seed, clients))
		r.wg.Go(func() {
			for ctx.Err() == nil {
				step(random)
				Pause(t, time.Duration(random.Int64N(int64(most))))
			}
		})
	}
	for _, n := range c.Nodes {
		for _, user := range r.team {
			repeat(400*time.Millisecond, func(random *rand.Rand) { r.step(t, user.at(n), random) })
		}
		repeat(2*time.Second, func(random *rand.Rand) {
			operator := colleague{node: n}
			_ = operator.setApprovers("ops") // the audit has the result
			if random.IntN(2) == 0 {
				_ = operator.setApprovers("")
			}
		})
		for _, tag := range []string{"", grayTag} {
			checksums := make([]string, contestedConfigs)
			repeat(100*time.Millisecond, func(*rand.Rand) { r.listen(ctx, r.team[0].at(n), tag, checksums) })
		}
	}
	return r
}

func (r *approvalRun) locked(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *approvalRun) step(t *testing.T, user colleague, random *rand.Rand) {
	t.Helper()
	var id string
	var full bool
	r.locked(func() {
		if full = len(r.pending) >= pendingProposals; len(r.pending) > 0 {
			id = r.pending[random.IntN(len(r.pending))]
		}
	})
	switch choice := random.IntN(10); {
	case choice < 3:
		r.change(user, random, false)
	case id == "" || choice < 6 && !full:
		r.change(user, random, true)
	case choice < 8:
		r.approve(user, id, random.IntN(2) == 0)
	default: // a rejection arrives before, during or after an approval at another node
		var wg sync.WaitGroup
		other := r.team[random.IntN(len(r.evidence.approvers))].at(r.nodes[random.IntN(len(r.nodes))])
		wg.Go(func() { r.approve(other, id, true) })
		Pause(t, time.Duration(random.IntN(1<<random.IntN(7)))*time.Millisecond)
		r.reject(user, id)
		wg.Wait()
	}
}

// change makes a random change, directly or as a proposal.
func (r *approvalRun) change(user colleague, random *rand.Rand, propose bool) {
	write := api.ConfigWrite{Note: "a test", Propose: propose}
	options := Params{"note": write.Note, "propose": fmt.Sprint(propose)}
	dataID := contestedID(random.IntN(contestedConfigs))
	content := VersionedContent(int(r.contents.Add(1)))
	name := Params{"dataId": dataID}
	var sent map[string]string // contents, by data ID
	var one api.ConfigChanged
	var several api.Imported
	var err error
	switch choice := random.IntN(16); {
	case choice < 4:
		sent = map[string]string{dataID: content}
		err = user.call("PATCH config", name, api.ConfigChange{Content: &content, ConfigWrite: write}, &one)
	case choice < 6:
		sent = map[string]string{dataID: content}
		release := api.ConfigReleaseChange{Rule: api.ConfigRule{Tag: grayTag}, Content: content, ConfigWrite: write}
		err = user.call("PUT config/release", name, release, &one)
	case choice == 6:
		err = user.call("POST config/release/promote", name.With(options), nil, &one)
	case choice == 7:
		err = user.call("DELETE config/release", name.With(options), nil, &one)
	case choice == 8:
		err = user.call("DELETE config", name.With(options), nil, &one)
	case choice < 11:
		err = user.call("POST config/restore", name, api.ConfigRestore{Position: new(1 + random.Int64N(2)), ConfigWrite: write}, &one)
	case choice == 11:
		r.locked(func() { options["batch"] = r.batch })
		err = user.call("POST configs/undo", options.With(Params{"partial": "true"}), nil, &several)
	default:
		sent = map[string]string{}
		for _, n := range random.Perm(contestedConfigs)[:3] {
			sent[contestedID(n)] = VersionedContent(int(r.contents.Add(1)))
		}
		several, err = user.apply(sent, options)
	}
	switch id := one.Proposal + several.Proposal; {
	case codeOf(err) == api.CodeApprovalRequired && len(sent) == 1: // approval may be turned on amid an import
		r.locked(func() { r.evidence.refused = append(r.evidence.refused, checksumOf(content)) })
	case err != nil:
	case id != "":
		r.proposed(user, id, sent)
	case !propose:
		r.published(user, one, several)
	}
}

// proposed records a proposal with the contents that its author has sent, and offers it for decision.
func (r *approvalRun) proposed(author colleague, id string, sent map[string]string) {
	review, err := author.review(id)
	if err != nil {
		return
	}
	for n, c := range review.Changes.Items {
		if sent != nil {
			review.Changes.Items[n].MD5 = checksumOf(sent[c.DataID])
		}
	}
	r.locked(func() {
		r.evidence.proposals[id] = &seenProposal{author: author.name, changes: review.Changes.Items}
		r.pending = append(r.pending, id)
	})
}

func (r *approvalRun) published(user colleague, one api.ConfigChanged, several api.Imported) {
	if one.Changed {
		r.acknowledged(api.ConfigState{DataID: one.DataID, Number: one.Number, MD5: one.MD5, User: user.name}, "")
	}
	for _, c := range several.Items {
		if c.Action == api.ImportCreated || c.Action == api.ImportChanged {
			r.acknowledged(api.ConfigState{DataID: c.DataID, Number: c.Number, MD5: c.MD5, User: user.name}, several.Batch)
		}
	}
}

func (r *approvalRun) acknowledged(v api.ConfigState, batch string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.evidence.written = append(r.evidence.written, v)
	r.newest[v.DataID] = max(r.newest[v.DataID], v.Number)
	if batch != "" {
		r.batch = batch
	}
}

// approve tries an approval, also for a user who may not give it. It rejects a proposal that is outdated.
func (r *approvalRun) approve(user colleague, id string, mayBeEmergency bool) {
	var p *seenProposal
	r.locked(func() {
		if p = r.evidence.proposals[id]; p.acknowledged == nil {
			p.acknowledged = maps.Clone(r.newest)
		}
	})
	emergency := ""
	if mayBeEmergency && user.name == p.author {
		emergency = "an outage"
	}
	review, err := user.approve(id, emergency)
	if codeOf(err) == api.CodeConflict {
		r.reject(user, id)
	}
	if err != nil {
		return
	}
	for _, c := range review.Changes.Items {
		v := api.ConfigState{DataID: c.DataID, Number: c.Number, MD5: c.MD5, User: p.author, Approval: api.Approval{Proposal: id}}
		r.acknowledged(v, review.Batch)
	}
	r.locked(func() { p.approved = true })
	r.decided(id)
}

func (r *approvalRun) reject(user colleague, id string) {
	err := user.call("POST proposal/reject", Params{"id": id}, api.ProposalRejection{}, nil)
	if err == nil {
		r.locked(func() { r.evidence.proposals[id].rejected = true })
	}
	if err == nil || codeOf(err) == api.CodeConflict {
		r.decided(id)
	}
}

func (r *approvalRun) decided(id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if n := slices.Index(r.pending, id); n >= 0 {
		r.pending = slices.Delete(r.pending, n, n+1)
		r.decisions.Add(1)
	}
}

// listen makes one long poll, and reads the configurations that it returns.
func (r *approvalRun) listen(ctx context.Context, user colleague, tag string, checksums []string) {
	var list strings.Builder
	for n, sum := range checksums {
		list.WriteString(strings.Join([]string{contestedID(n), ConfigGroup, sum, approvalNamespace}, "\x02") + "\x01")
	}
	options := []HTTPOption{
		WithHeader("Authorization", "Bearer "+user.token), WithHeader("Vipserver-Tag", tag),
		WithHeader("Long-Pulling-Timeout", "20000"), func(q *http.Request) { *q = *q.WithContext(ctx) },
	}
	form := Params{"Listening-Configs": list.String()}.Encode()
	changed, err := user.node.TryRaw(http.MethodPost, V1Configs+"/listener", "", form, options...)
	for n := range checksums {
		if err != nil || !strings.Contains(changed.Body, contestedID(n)) {
			continue
		}
		query := Params{"dataId": contestedID(n), "group": ConfigGroup, "tenant": approvalNamespace}
		switch got, _ := user.node.TryRaw(http.MethodGet, V1Configs, query.Encode(), "", options...); got.Status {
		case http.StatusNotFound:
			checksums[n] = ""
		case http.StatusOK:
			checksums[n] = checksumOf(got.Body)
			r.locked(func() {
				r.evidence.received = append(r.evidence.received, receivedContent{contestedID(n), checksums[n], "tag_" + tag})
			})
		}
	}
}

// check stops the clients, and judges what a node shows once no write is under way.
func (r *approvalRun) check(t *testing.T, c *Cluster) map[string]int {
	t.Helper()
	r.cancel()
	r.wg.Wait()
	e := &r.evidence
	operator := colleague{node: c.AwaitLeader(t)}
	for stable := false; !stable; { // a request that has timed out may still write
		c.Settle(t)
		e.audit, e.versions = allPages[api.AuditLine](t, operator, "audit", nil), map[string][]api.ConfigState{}
		for _, l := range e.audit {
			if l.Kind == api.AuditConfiguration && e.versions[l.Name] == nil {
				e.versions[l.Name] = allPages[api.ConfigState](t, operator, "config/history", Params{"dataId": l.Name})
				slices.Reverse(e.versions[l.Name])
			}
		}
		stable = len(allPages[api.AuditLine](t, operator, "audit", nil)) == len(e.audit)
	}
	slices.Reverse(e.audit)
	violations, counts := judgeApprovals(e)
	t.Logf("%v", counts)
	for _, v := range violations {
		t.Errorf("violation: %s", v)
	}
	return counts
}

// approvalFault makes a fault on one node, and returns the function that ends it.
func approvalFault(t *testing.T, network *Network, c *Cluster, n *Node, round int) (end func()) {
	t.Helper()
	switch round % 4 {
	case 0:
		n.Kill(t)
		return func() { c.StartAll(t) }
	case 1:
		n.Pause(t)
		return func() { n.Resume(t) }
	case 2:
		network.Isolate(t, n, c.Nodes...)
	default: // widens the gap between the read and the write of a request
		network.Delay(t, n, 30*time.Millisecond, 20*time.Millisecond)
	}
	return func() { network.Heal(t) }
}

// Five users propose, approve, reject, undo and write directly, while the operator turns approval on and off. At full
// size, the leader and the followers are killed, paused, partitioned and slowed down meanwhile.
func TestApproval_Histories(t *testing.T) {
	t.Parallel()
	var network *Network
	options, decisions, faults := []Option{WithArgs("--appconfig-versions", "1000")}, int64(15), 0
	if FullSize() {
		network = StartNetwork(t)
		options, decisions, faults = append(options, network.On()), 300, 8
	}
	c := StartCluster(t, 3, options...)
	seed := TestSeed(t)
	random := rand.New(rand.NewPCG(seed, 0))
	r := startApprovalRun(t, c, seed)
	defer func() { // a violation must also be reported after a missed deadline
		counts := r.check(t, c)
		if FullSize() && !t.Failed() {
			for _, name := range []string{"approved", "rejected", "withdrawn", "exempt versions", "refusals", "received"} {
				require.Positive(t, counts[name], name)
			}
		}
	}()
	awaitDecisions := func(total int64) {
		Eventually(t, 5*time.Minute, func() error {
			if n := r.decisions.Load(); n < total {
				return fmt.Errorf("%d of %d decisions", n, total)
			}
			return nil
		})
	}
	for round := range faults {
		awaitDecisions(r.decisions.Load() + decisions/int64(2*faults))
		victim := c.AwaitLeader(t)
		if round >= faults/2 {
			victim = c.Followers(t)[0]
		}
		end := approvalFault(t, network, c, victim, round)
		Pause(t, Secs(2+4*random.Float64()))
		end()
	}
	awaitDecisions(max(decisions, r.decisions.Load()+10))
}
