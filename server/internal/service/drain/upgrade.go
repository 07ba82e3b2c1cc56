package drain

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/protocol/quirks"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
)

// This file lets waits work during a rolling upgrade from 0.7.0, whose nodes exchange counts instead of receipts. Both
// releases use the same RPCs. A node answers in the format of its caller, and converts the answers of older nodes.

// wireQuestion is a question as nodes of both releases send it.
type wireQuestion struct {
	question
	WantsReceipts bool               `json:",omitempty"`
	Pending       []confirm.Identity `json:",omitempty"` // that an older node has seen in its previous round
}

// wireHolders is an answer in one of the two formats. Only that with receipts has a time.
type wireHolders struct {
	answer
	Acknowledged int                      `json:"acknowledged,omitempty"`
	Holding      int                      `json:"holding,omitempty"`
	Pending      []api.Subscriber         `json:"pending,omitempty"`
	ListingNodes []string                 `json:"listingNodes,omitempty"`
	PushOffNodes []string                 `json:"pushOffNodes,omitempty"`
	Ignoring     []api.Subscriber         `json:"ignoring,omitempty"`
	Connected    map[confirm.Identity]int `json:",omitempty"`
	Known        []confirm.Identity       `json:",omitempty"`
	Arriving     []api.Subscriber         `json:",omitempty"`
	Recent       []recentCaller           `json:",omitempty"`
	Called       []callerGroup            `json:",omitempty"`
	Emptied      []naming.ServiceKey      `json:",omitempty"`
}

// wireTraffic is wireHolders for a question with InTraffic.
type wireTraffic struct {
	answer
	Lacking bool `json:",omitempty"`
	Pending int  `json:",omitempty"`
}

// recentCaller is a client that may still have its previous list in a cache.
type recentCaller struct {
	Namespace, Client, IP string
	Java, Dubbo           bool
	Age                   time.Duration // of its list
}

// gather asks all nodes, and returns their answers with receipts.
func (wr *Waiter) gather(
	ctx context.Context, timeout time.Duration, q question,
) (answers []fanout.Answer[answer], failures []fanout.Failure) {
	asked := wireQuestion{question: q, WantsReceipts: true}
	if q.InTraffic {
		all, failures := wr.askTraffic.Gather(ctx, timeout, asked)
		for _, a := range all {
			answers = append(answers, fanout.Answer[answer]{Node: a.Node, Value: a.Value.withReceipts()})
		}
		return answers, failures
	}
	began := time.Now()
	all, failures := wr.askHolders.Gather(ctx, timeout, asked)
	for _, a := range all {
		converted := a.Value.withReceipts(began, wr.transit.Grace())
		answers = append(answers, fanout.Answer[answer]{Node: a.Node, Value: converted})
	}
	return answers, failures
}

func (w *wireTraffic) withReceipts() answer {
	if w.Now != 0 {
		return w.answer
	}
	status := confirm.Status{Now: confirm.MomentOf(time.Now())}
	return answer{Status: status, Lags: w.Lacking, Receipts: make([]receipt, w.Pending)}
}

func (w *wireHolders) withReceipts(began time.Time, grace time.Duration) answer {
	a := w.answer
	if a.Now != 0 {
		return a
	}
	a.Now = confirm.MomentOf(time.Now())
	a.Lags = len(w.ListingNodes) > 0
	a.PushOff = len(w.PushOffNodes) > 0

	confirmed := w.Acknowledged
	for _, s := range slices.Concat(w.Pending, w.Arriving) {
		r := receipt{Kind: kindOf(s.ServiceKey(), s.Clusters, push.Client{IP: s.IP, App: s.App, Agent: s.Agent}), Row: &s}
		if s.Transport == api.TransportUDP { // as in [Waiter.receiptOf]
			r.Self = confirm.Identify(s.Client)
			r.Roams = true
		}
		if s.Disconnected {
			// It has left during this round, and may have reached another node already.
			r.Leave(push.Absence{Heard: began, Left: began, Until: time.Now().Add(grace)})
			r.Once = true
		}
		a.Receipts = append(a.Receipts, r)
	}
	for _, s := range w.Arriving {
		if !s.Disconnected {
			confirmed--
		}
	}
	a.Receipts = append(a.Receipts, slices.Repeat([]receipt{{State: confirm.Confirmed}}, max(confirmed, 0))...)

	for _, c := range w.Recent {
		f, caller := c.describe(a.ViaLink)
		a.Caches.add(f, caller, time.Now().Add(-c.Age))
	}
	for _, g := range w.Called {
		for _, s := range w.Ignoring {
			if s.ServiceKey() == g.Service {
				g.KeepLast = append(g.KeepLast, s.Caller)
			}
		}
		a.Groups = append(a.Groups, g)
	}
	return a
}

// describe returns the kind of caller with the longest cache that c can have.
func (c recentCaller) describe(mayBeLink bool) (framework, push.Client) {
	switch {
	case mayBeLink:
		return unknownFramework, push.Client{App: copies.App}
	case c.Dubbo:
		return dubboInterface, push.Client{}
	case c.Java:
		return unknownFramework, push.Client{Agent: "Java"}
	}
	return unknownFramework, push.Client{}
}

func (wr *Waiter) answerTraffic(ctx context.Context, q wireQuestion) (wireTraffic, error) {
	q.InTraffic = true
	a := wr.answer(ctx, q.question)
	if q.WantsReceipts {
		return wireTraffic{answer: a}, nil
	}
	w := wireTraffic{Lacking: a.Lags}
	for _, r := range a.Receipts {
		if r.State != confirm.Confirmed {
			w.Pending++
		}
	}
	return w, nil
}

func (wr *Waiter) answerHolders(ctx context.Context, q wireQuestion) (wireHolders, error) {
	w := wireHolders{answer: wr.answer(ctx, q.question)}
	if q.WantsReceipts {
		return w, nil
	}
	// This node reports a lost subscriber until it is given up, so the asking node need not remember any.
	w.Known = q.Pending
	for _, r := range w.Receipts {
		switch {
		case r.Row != nil:
			w.Pending = append(w.Pending, *r.Row)
		case r.Left == 0:
			w.Acknowledged++
		}
	}
	w.Holding = len(w.Pending)
	w.Receipts = nil
	if w.Lags {
		w.ListingNodes = []string{wr.node}
	}
	if w.PushOff && w.Holding > 0 {
		w.PushOffNodes = []string{wr.node}
	}
	wr.countCallers(&w, q.Targets)
	return w, nil
}

// countCallers adds what an older node needs to estimate caches, and to recognize the clients that have moved here.
func (wr *Waiter) countCallers(w *wireHolders, all []Target) {
	c := w.Caches
	w.Recent = []recentCaller{
		{Age: inFlight - c.InFlight}, {Dubbo: true, Age: quirks.DubboNotificationDelay + inFlight - c.Dubbo},
	}
	addRecent := func(svc naming.ServiceKey, caller push.Client) {
		if c.Spring > 0 && strings.Contains(caller.Agent, "Java") {
			age := quirks.SpringCloudCache - c.Spring
			w.Recent = append(w.Recent, recentCaller{svc.Namespace, caller.ID, caller.IP, true, false, age})
		}
	}
	w.Connected = make(map[confirm.Identity]int)
	for svc, ts := range byService(all) {
		open, _, _ := wr.engine.Clients(svc, ts.match)
		for _, p := range open {
			var udpID string
			if p.Transport == api.TransportUDP {
				udpID = p.ID
			}
			address := cmp.Or(udpID, p.IP)
			w.Connected[confirm.Identify(address, p.App, p.Agent, svc.Namespace, svc.Group, svc.Name, p.Clusters)]++
			addRecent(svc, p.Client)
		}
		polls, _ := wr.engine.Polls(svc)
		for _, p := range polls {
			addRecent(svc, p.Client)
		}
	}
	w.Called = w.Groups
	for _, g := range w.Groups {
		if !wr.serves(g) {
			w.Emptied = append(w.Emptied, g.Service)
		}
	}
}
