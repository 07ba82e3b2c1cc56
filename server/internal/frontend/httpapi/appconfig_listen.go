package httpapi

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/watch"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/request/agent"
)

// Separators in the list of a long poll, and how the answer encodes them.
const (
	listenField, listenLine   = "\x02", "\x01"
	encodedField, encodedLine = "%02", "%01"
	shortestPoll              = 10 * time.Second
	longestPoll               = 50 * time.Second // below the timeout of the server
	pollMargin                = 500 * time.Millisecond
	maxListened               = 10_000
)

// errPoll is for a list that is cut or malformed.
var errPoll = pollError("Listening-Configs", "invalid probeModify")

func pollError(field, text string) error {
	return nacos.Refusal(&naming.InvalidError{Fault: naming.FaultValue, Field: field, Text: text}).Thrown()
}

// listened reads the configurations that a client knows. It skips invalid ones, and fails if there are no others.
func (s *Server) listened(q *request) ([]watch.Known, error) {
	text := q.params["Listening-Configs"]
	if again, err := url.QueryUnescape(text); err == nil { // some clients encode it twice
		text = again
	}
	if n := strings.Count(text, listenLine); n > maxListened {
		return nil, pollError("Listening-Configs",
			fmt.Sprintf("Listening-Configs names %d configurations: the limit of listeners in one long poll is %d. Divide them among several polls", n, maxListened))
	}
	text, complete := strings.CutSuffix(text, listenLine)
	if !complete {
		return nil, errPoll
	}
	var out []watch.Known
	var first error
	for line := range strings.SplitSeq(text, listenLine) {
		k, err := knownOf(line)
		if err != nil {
			q.configs.Notices().Skip(k.Key, q.RemoteAddr, err)
			first = cmp.Or(first, err)
			continue
		}
		k.Denied = q.pass.Require(access.ReadConfig, k.Key) != nil
		out = append(out, k)
	}
	if len(out) == 0 {
		return nil, q.configFault(first)
	}
	return out, nil
}

// knownOf reads one line of a long poll. With an error it returns as much of the name as there is.
func knownOf(line string) (watch.Known, error) {
	f := strings.SplitN(line, listenField, 5)
	if len(f) != 3 && len(f) != 4 {
		return watch.Known{Key: naming.ServiceKey{Name: f[0]}}, errPoll
	}
	f = append(f, "")
	k := naming.ServiceKey{Namespace: cmp.Or(f[3], naming.DefaultNamespace), Group: f[1], Name: f[0]}
	return watch.Known{Key: k, Public: f[3] == naming.DefaultNamespace, MD5: f[2]}, appconfig.CheckKey(k)
}

// listenConfigs answers a long poll once one of the configurations differs from what the client has.
func (s *Server) listenConfigs(q *request) (any, error) {
	known, err := s.listened(q)
	if err != nil {
		return nil, err
	}
	timeout := q.Header.Get("Long-Pulling-Timeout")
	ms, err := strconv.Atoi(cmp.Or(timeout, "0"))
	if err != nil {
		return nil, pollError("Long-Pulling-Timeout", `For input string: "`+naming.Clip(timeout)+`"`)
	}
	caller := q.pass.Caller()
	wakeCh := make(chan struct{}, 1)
	w := q.configs.Notices().Watch(func() {
		select {
		case wakeCh <- struct{}{}:
		default:
		}
	}, func(k naming.ServiceKey) bool { return caller.May(access.ReadConfig, k) })
	client := q.configClient()
	client.Polls, client.App = true, q.Header.Get("Client-AppName")
	w.Identify(client)
	defer w.Pause()
	changed := w.Listen(q.Context(), known)
	if timeout == "" {
		if len(changed) > 0 {
			var short strings.Builder
			for _, k := range changed {
				_, _ = short.WriteString(k.Key.Name + ":" + k.Key.Group + ";")
			}
			q.w.Header().Set("Probe-Modify-Response", short.String())
			q.w.Header().Set("Probe-Modify-Response-New", encodeChanged(changed))
		}
		return answer{http.StatusOK, jsonText, nil}, nil
	}
	if len(changed) == 0 && q.Header.Get("Long-Pulling-Timeout-No-Hangup") != "true" {
		web.Idle(q.Request)
		end := time.NewTimer(min(max(time.Duration(ms)*time.Millisecond-pollMargin, shortestPoll), longestPoll))
		defer end.Stop()
		for waiting := true; waiting && len(changed) == 0; {
			select {
			case <-wakeCh:
				changed = q.nextChanged(w)
			case <-end.C:
				waiting = false
			case <-web.Closing(q.Request): // the client goes on at another node
				waiting = false
			case <-q.Context().Done():
				w.Leave(push.Departure{Closed: true, ReturnsWithin: agent.Of(client.Agent).ListensWithin})
				return written{}, nil
			}
		}
	}
	if len(changed) == 0 {
		return answer{http.StatusOK, jsonText, nil}, nil
	}
	return answer{http.StatusOK, jsonText, []byte(encodeChanged(changed) + "\n")}, nil
}

// nextChanged returns the first changed configuration that the caller may read, if there is one.
func (q *request) nextChanged(w *watch.Watcher) []watch.Known {
	for {
		k, _, ok := w.Next(func() uint64 { return 1 })
		if !ok {
			return nil
		}
		if q.pass.Require(access.ReadConfig, k.Key) == nil {
			return []watch.Known{k}
		}
		w.Withhold(k.Key)
	}
}

func encodeChanged(changed []watch.Known) string {
	var b strings.Builder
	for _, k := range changed {
		_, _ = b.WriteString(url.QueryEscape(k.Key.Name) + encodedField + url.QueryEscape(k.Key.Group))
		if k.Public || k.Key.Namespace != naming.DefaultNamespace {
			_, _ = b.WriteString(encodedField + k.Key.Namespace)
		}
		_, _ = b.WriteString(encodedLine)
	}
	return b.String()
}
