package grpcapi

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"rollcall/internal/problem"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/access"
)

// fuzzyKind is what differs between the fuzzy watches of services and of configurations.
type fuzzyKind struct {
	fuzzyEncoding
	parseKey func(string) (naming.ServiceKey, bool)
	watch    func(push.WatchRequest) (*push.Watch, error)
	refuse   func(error) *wire.Payload
}

func (s *Server) watchServices(_ context.Context, c *call, body []byte) *wire.Payload {
	refuse := func(err error) *wire.Payload { return s.refuse(c, c.answer, err, nil) }
	if _, err := c.subscribed(); err != nil {
		return refuse(err)
	}
	return s.fuzzyWatch(c, body, fuzzyKind{
		fuzzyEncoding: fuzzyEncoding{sync: wire.FuzzySync, change: wire.FuzzyChange, syncOnlyAdds: true},
		parseKey:      wire.ParseServiceKey,
		watch:         s.engine.Watch,
		refuse:        refuse,
	})
}

func (s *Server) watchConfigs(ctx context.Context, c *call, body []byte) *wire.Payload {
	return s.fuzzyWatch(c, body, fuzzyKind{
		fuzzyEncoding: fuzzyEncoding{sync: wire.ConfigFuzzySync, change: wire.ConfigFuzzyChange},
		parseKey:      wire.ParseConfigKey,
		watch:         func(q push.WatchRequest) (*push.Watch, error) { return c.store.WatchNames(ctx, q) },
		refuse:        func(err error) *wire.Payload { return s.refuseConfig(c, err) },
	})
}

// fuzzyWatch starts, replaces or ends the watch of a pattern.
func (s *Server) fuzzyWatch(c *call, body []byte, kind fuzzyKind) *wire.Payload {
	var q wire.FuzzyWatchRequest
	if answer := s.decode(c, body, &q); answer != nil {
		return answer
	}
	watches, err := c.fuzzyWatches()
	if err != nil {
		return kind.refuse(err)
	}
	if q.WatchType != wire.WatchFuzzy && q.WatchType != wire.CancelWatchFuzzy {
		return unsupported(q.WatchType)
	}
	id := fuzzyID{c.permission, string(q.Pattern)}
	if err := naming.CheckPattern("groupKeyPattern", id.pattern); err != nil { // each write is compared with it
		return wire.FuzzyInvalid(c.answer, err.Error())
	}
	p, ok := parsePattern(id.pattern)
	if !ok {
		return wire.FuzzyInvalid(c.answer,
			"Param 'groupKeyPattern' is illegal, it should be namespace>>group>>name with * for any text.")
	}
	if q.WatchType == wire.CancelWatchFuzzy {
		watches.replace(id, nil)
		return wire.FuzzyAnswer(c.answer)
	}
	if denied := c.deny(naming.ServiceKey(p)); denied != nil {
		return denied
	}
	if kind.syncOnlyAdds {
		if err := checkRemovalsMatch(p); err != nil {
			return wire.FuzzyInvalid(c.answer, fmt.Sprintf("pattern %s is refused: %v", naming.Clip(id.pattern), err))
		}
	}
	c.reader.Store(c.pass.Caller())
	// A client that is still initializing knows names if its last connection ended during the first round.
	request := push.WatchRequest{Pattern: p, Wake: c.wake, MaxMatches: s.cfg.FuzzyMatches, MaxPatterns: s.cfg.FuzzyPatterns}
	for _, text := range q.Received {
		if k, ok := kind.parseKey(string(text)); ok {
			request.Known = append(request.Known, k)
		}
	}
	watch, err := kind.watch(request)
	if errors.Is(err, push.ErrTooManyPatterns) {
		c.reportFuzzyLimit(id, "--fuzzy-patterns")
		return wire.FuzzyRefused(c.answer, wire.CodeTooManyPatterns)
	}
	if err != nil {
		return kind.refuse(err)
	}
	x := &fuzzyWatch{Watch: watch, id: id, encoding: kind.fuzzyEncoding, selects: p, initial: q.Initializing.Value}
	if !watches.replace(id, x) {
		return kind.refuse(errGone)
	}
	time.AfterFunc(s.engine.FirstDelay(), func() {
		defer c.closeOnPanic()
		watches.begin(x)
	})
	if watch.Found() > s.cfg.FuzzyMatches {
		return wire.FuzzyRefused(c.answer, wire.CodeTooManyMatches)
	}
	return wire.FuzzyAnswer(c.answer)
}

// reportFuzzyLimit tells the operator that a client misses names because of a setting.
func (c *conn) reportFuzzyLimit(id fuzzyID, flag string) {
	kind, pattern := "services", naming.Clip(id.pattern)
	if id.permission == access.ReadConfig {
		kind = "configurations"
	}
	about := problem.Named(flag + " " + kind + " " + pattern)
	problem.FuzzyLimit.Seen(c.server.log, about, nil, "kind", kind, "pattern", pattern, "flag", flag, "client", c.from)
}

// parsePattern reads "namespace>>group>>name".
func parsePattern(s string) (p push.Pattern, ok bool) {
	parts := strings.SplitN(s, ">>", 4)
	if len(parts) != 3 || slices.Contains(parts, "") {
		return p, false
	}
	return push.Pattern{Namespace: parts[0], Group: parts[1], Name: parts[2]}, true
}

// clientsCanMatch reports whether clients recognize the names of a pattern by themselves. The message of a single
// change has no pattern, and the Java SDK understands * only at the ends of a group or name.
func clientsCanMatch(p push.Pattern) bool {
	hasInnerStar := func(part string) bool { return strings.Contains(strings.Trim(part, "*"), "*") }
	return !hasInnerStar(p.Group) && !hasInnerStar(p.Name)
}

// checkRemovalsMatch returns an error if the Java SDK would drop the removals of a pattern of services.
func checkRemovalsMatch(p push.Pattern) error {
	// The SDK sends .* for all services of a group, but matches it as the prefix ".".
	if p.Group == ".*" || p.Name == ".*" {
		return errors.New("the Java SDK drops the removals of services that match .*; " +
			`use * instead, as in fuzzyWatch("*", GROUP, watcher)`)
	}
	if !clientsCanMatch(p) {
		return errors.New("the Java SDK drops the removals of services that match a * inside a group or name; " +
			"use * only at the start or end, and filter in the watcher")
	}
	return nil
}
