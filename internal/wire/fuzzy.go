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
	Received     []Str `json:"receivedGroupKeys"` // names that the client knows
}

// FuzzyContext reports whether a name that matches a pattern exists.
type FuzzyContext struct {
	Key    naming.ServiceKey
	Exists bool
}

// FuzzyBatch is a part of the names that match a pattern, or of the difference to those that the client knows.
type FuzzyBatch struct {
	Sync           string // FuzzyInit, FuzzyDiff, or FuzzyFinish without contexts
	Pattern        string
	Contexts       []FuzzyContext
	Total, Current int // number of batches, and which one this is, from 1
}

// FuzzyAnswer confirms the start or end of a watch in a response type.
func FuzzyAnswer(typ string) *Payload { return ConfigDone(typ) }

// FuzzyRefused reports in a response type that a limit is reached.
func FuzzyRefused(typ string, code int) *Payload {
	return answer(typ, failure(500, code, CodeMessage(code), nil))
}

// FuzzyInvalid refuses a pattern in a response type. After an ErrorResponse, the Java SDK would treat its connection
// as unhealthy.
func FuzzyInvalid(typ, message string) *Payload {
	return answer(typ, failure(500, 400, message, nil))
}

// ParseServiceKey reads "namespace@@group@@name".
func ParseServiceKey(s string) (k naming.ServiceKey, ok bool) {
	parts := strings.SplitN(s, naming.Separator, 3)
	if len(parts) != 3 {
		return k, false
	}
	return naming.ServiceKey{Namespace: parts[0], Group: parts[1], Name: parts[2]}, true
}

func appendServiceContext(b []byte, c FuzzyContext) []byte {
	b = AppendString(append(b, `"serviceKey":`...), c.Key.Namespace+naming.Separator+c.Key.Grouped())
	change := FuzzyDeleted
	if c.Exists {
		change = "ADD_SERVICE"
	}
	return AppendString(append(b, `,"changedType":`...), change)
}

// FuzzySync sends a batch of services. The acknowledgement repeats seq.
func FuzzySync(serverIP string, seq uint64, batch FuzzyBatch) *Payload {
	b := batch.appendFields(beginFuzzy(seq), appendServiceContext)
	return &Payload{Type: TypeFuzzySync, ClientIP: serverIP, Body: [][]byte{append(b, `,"module":"naming"}`...)}}
}

// FuzzyChange tells a client that a service appeared or disappeared. The acknowledgement
// repeats seq.
func FuzzyChange(serverIP string, seq uint64, c FuzzyContext) *Payload {
	b := AppendString(append(beginFuzzy(seq), `"syncType":`...), fuzzyChanged)
	b = appendServiceContext(append(b, ','), c)
	return &Payload{Type: TypeFuzzyChange, ClientIP: serverIP, Body: [][]byte{append(b, `,"module":"naming"}`...)}}
}

// beginFuzzy returns the beginning of a message, up to the comma before its own fields.
func beginFuzzy(seq uint64) []byte {
	return append(strconv.AppendUint([]byte(`{"headers":{},"requestId":"`), seq, 10), `",`...)
}

// appendFields omits the contexts if appendContext is nil.
func (f FuzzyBatch) appendFields(b []byte, appendContext func([]byte, FuzzyContext) []byte) []byte {
	b = AppendString(append(b, `"syncType":`...), f.Sync)
	b = AppendString(append(b, `,"groupKeyPattern":`...), f.Pattern)
	if appendContext != nil {
		b = append(b, `,"contexts":[`...)
		for n, c := range f.Contexts {
			if n > 0 {
				b = append(b, ',')
			}
			b = append(appendContext(append(b, '{'), c), '}')
		}
		b = append(b, ']')
	}
	b = strconv.AppendInt(append(b, `,"totalBatch":`...), int64(f.Total), 10)
	return strconv.AppendInt(append(b, `,"currentBatch":`...), int64(f.Current), 10)
}
