package wire

import (
	"strconv"
	"strings"

	"rollcall/naming"
)

// Types and values of fuzzy watch messages (grpc.md 3.11).
const (
	TypeFuzzyWatch   = "NamingFuzzyWatchRequest"
	TypeFuzzyAnswer  = "NamingFuzzyWatchResponse"
	TypeFuzzySync    = "NamingFuzzyWatchSyncRequest"
	TypeFuzzyChange  = "NamingFuzzyWatchChangeNotifyRequest"
	TypeFuzzyAck     = "NamingFuzzyWatchChangeNotifyResponse"
	WatchFuzzy       = "WATCH"
	CancelWatchFuzzy = "CANCEL_WATCH"
	FuzzyInit        = "FUZZY_WATCH_INIT_NOTIFY"
	FuzzyFinish      = "FINISH_FUZZY_WATCH_INIT_NOTIFY"
	FuzzyDiff        = "FUZZY_WATCH_DIFF_SYNC_NOTIFY"
	FuzzyDeleted     = "DELETE_SERVICE"
	fuzzyChanged     = "FUZZY_WATCH_RESOURCE_CHANGED"
)

// FuzzyWatchRequest starts or ends the watch of a pattern.
type FuzzyWatchRequest struct {
	Pattern      Str   `json:"groupKeyPattern"`
	WatchType    Str   `json:"watchType"`
	Initializing Bool  `json:"initializing"`
	Received     []Str `json:"receivedGroupKeys"` // services that the client knows
}

// FuzzyContext reports whether a service that matches a pattern exists.
type FuzzyContext struct {
	Service naming.ServiceKey
	Exists  bool
}

// FuzzyAnswer confirms the start or end of a watch.
func FuzzyAnswer() *Payload {
	return answer(TypeFuzzyAnswer, []byte(`{"resultCode":200,"errorCode":0,"success":true}`))
}

// FuzzyRefused reports that a limit is reached.
func FuzzyRefused(code int) *Payload {
	return answer(TypeFuzzyAnswer, failure(500, code, CodeMessage(code), nil))
}

// ParseServiceKey reads "namespace@@group@@name".
func ParseServiceKey(s string) (k naming.ServiceKey, ok bool) {
	parts := strings.SplitN(s, naming.Separator, 3)
	if len(parts) != 3 {
		return k, false
	}
	return naming.ServiceKey{Namespace: parts[0], Group: parts[1], Name: parts[2]}, true
}

func appendFuzzyContext(b []byte, c FuzzyContext) []byte {
	b = AppendString(append(b, `"serviceKey":`...), c.Service.Namespace+naming.Separator+c.Service.Grouped())
	change := FuzzyDeleted
	if c.Exists {
		change = "ADD_SERVICE"
	}
	return AppendString(append(b, `,"changedType":`...), change)
}

// FuzzySync is a batch of services that match a pattern. The acknowledgement repeats seq.
func FuzzySync(serverIP string, seq uint64, sync, pattern string, contexts []FuzzyContext, total, current int) *Payload {
	b := strconv.AppendUint([]byte(`{"headers":{},"requestId":"`), seq, 10)
	b = AppendString(append(b, `","syncType":`...), sync)
	b = AppendString(append(b, `,"groupKeyPattern":`...), pattern)
	b = append(b, `,"contexts":[`...)
	for n, c := range contexts {
		if n > 0 {
			b = append(b, ',')
		}
		b = append(appendFuzzyContext(append(b, '{'), c), '}')
	}
	b = strconv.AppendInt(append(b, `],"totalBatch":`...), int64(total), 10)
	b = strconv.AppendInt(append(b, `,"currentBatch":`...), int64(current), 10)
	return &Payload{Type: TypeFuzzySync, ClientIP: serverIP, Body: [][]byte{append(b, `,"module":"naming"}`...)}}
}

// FuzzyChange tells a client that a service appeared or disappeared. The acknowledgement
// repeats seq.
func FuzzyChange(serverIP string, seq uint64, c FuzzyContext) *Payload {
	b := strconv.AppendUint([]byte(`{"headers":{},"requestId":"`), seq, 10)
	b = AppendString(append(b, `","syncType":`...), fuzzyChanged)
	b = appendFuzzyContext(append(b, ','), c)
	return &Payload{Type: TypeFuzzyChange, ClientIP: serverIP, Body: [][]byte{append(b, `,"module":"naming"}`...)}}
}
