package grpcapi

import (
	"context"
	"errors"
	"net/http"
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
	anyText  string // how Java clients write a group or name that matches everything
	parseKey func(string) (naming.ServiceKey, bool)
	watch    func(push.WatchRequest) (*push.Watch, error)
	refuse   func(error) *wire.Payload
	invalid  func(text string) *wire.Payload // refuses a malformed request
}

func (s *Server) watchServices(_ context.Context, c *call, body []byte) *wire.Payload {
	refuse := func(err error) *wire.Payload { return s.refuse(c, c.answer, err, nil) }
	if _, err := c.subscribed(); err != nil {
		return refuse(err)
	}
	return s.fuzzyWatch(c, body, fuzzyKind{
		fuzzyEncoding: fuzzyEncoding{wire.FuzzySync, wire.FuzzyChange},
		anyText:       ".*", parseKey: wire.ParseServiceKey, watch: s.engine.Watch,
		refuse:  refuse,
		invalid: func(text string) *wire.Payload { return wire.ErrorAnswer(400, 400, text) },
	})
}

func (s *Server) watchConfigs(ctx context.Context, c *call, body []byte) *wire.Payload {
	return s.fuzzyWatch(c, body, fuzzyKind{
		fuzzyEncoding: fuzzyEncoding{wire.ConfigFuzzySync, wire.ConfigFuzzyChange},
		anyText:       "*", parseKey: wire.ParseConfigKey,
		watch:   func(q push.WatchRequest) (*push.Watch, error) { return c.store.WatchNames(ctx, q) },
		refuse:  func(err error) *wire.Payload { return s.refuseConfig(c, err) },
		invalid: func(text string) *wire.Payload { return wire.ConfigRefused(c.answer, http.StatusBadRequest, text) },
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
		return kind.invalid(err.Error())
	}
	p, ok := parsePattern(id.pattern, kind.anyText)
	if !ok {
		return kind.invalid("Param 'groupKeyPattern' is illegal, it should be namespace>>group>>name with * for any text.")
	}
	if q.WatchType == wire.CancelWatchFuzzy {
		watches.replace(id, nil)
		return wire.FuzzyAnswer(c.answer)
	}
	if denied := c.deny(naming.ServiceKey(p)); denied != nil {
		return denied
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

// parsePattern reads "namespace>>group>>name". A group or name that equals anyText becomes *.
func parsePattern(s, anyText string) (p push.Pattern, ok bool) {
	parts := strings.SplitN(s, ">>", 4)
	if len(parts) != 3 || slices.Contains(parts, "") {
		return p, false
	}
	for n := range parts {
		if parts[n] == anyText && n > 0 {
			parts[n] = "*"
		}
	}
	return push.Pattern{Namespace: parts[0], Group: parts[1], Name: parts[2]}, true
}

// clientsCanMatch reports whether clients recognize the names of a pattern by themselves. The message of a single change
// has no pattern, and the Java SDK understands * only at the ends of a group or name. Otherwise it drops the change.
func clientsCanMatch(pattern string) bool {
	for part := range strings.SplitSeq(pattern, ">>") {
		if part == ".*" || strings.Contains(strings.Trim(part, "*"), "*") {
			return false
		}
	}
	return true
}
