package wire

import (
	"cmp"
	"strings"

	"rollcall/naming"
)

// Types of the fuzzy watch of configurations (grpc.md 3.11).
const (
	TypeConfigFuzzyWatch  = "ConfigFuzzyWatchRequest"
	TypeConfigFuzzyAnswer = "ConfigFuzzyWatchResponse"
	TypeConfigFuzzySync   = "ConfigFuzzyWatchSyncRequest"
	TypeConfigFuzzyChange = "ConfigFuzzyWatchChangeNotifyRequest"
)

// ParseConfigKey reads "dataId+group+namespace". Without the last part, the namespace is public. Valid names contain
// neither + nor %, so the escapes of these two need no decoding.
func ParseConfigKey(s string) (k naming.ServiceKey, ok bool) {
	k.Name, s, ok = strings.Cut(s, "+")
	k.Group, k.Namespace, _ = strings.Cut(s, "+")
	k.Namespace = cmp.Or(k.Namespace, naming.DefaultNamespace)
	return k, ok
}

// appendConfigChange appends the key of a configuration, and under the name field either DELETE_CONFIG or added.
func appendConfigChange(b []byte, c FuzzyContext, field, added string) []byte {
	b = AppendString(append(b, `"groupKey":`...), c.Key.Name+"+"+c.Key.Group+"+"+c.Key.Namespace)
	b = append(AppendString(append(b, ','), field), ':')
	if c.Exists {
		return AppendString(b, added)
	}
	return AppendString(b, "DELETE_CONFIG")
}

// ConfigFuzzySync is [FuzzySync] for configurations.
func ConfigFuzzySync(serverIP string, seq uint64, batch FuzzyBatch) *Payload {
	appendContext := func(b []byte, c FuzzyContext) []byte { return appendConfigChange(b, c, "changedType", "ADD_CONFIG") }
	if batch.Sync == FuzzyFinish {
		batch.Total, batch.Current, appendContext = 0, 0, nil
	}
	b := batch.appendFields(beginFuzzy(seq), appendContext)
	return &Payload{Type: TypeConfigFuzzySync, ClientIP: serverIP, Body: [][]byte{append(b, `,"module":"config"}`...)}}
}

// ConfigFuzzyChange is [FuzzyChange] for a configuration.
func ConfigFuzzyChange(serverIP string, seq uint64, c FuzzyContext) *Payload {
	b := appendConfigChange(beginFuzzy(seq), c, "changeType", "CONFIG_CHANGED")
	return &Payload{Type: TypeConfigFuzzyChange, ClientIP: serverIP, Body: [][]byte{append(b, `,"module":"config"}`...)}}
}
