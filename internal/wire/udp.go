package wire

import (
	"encoding/json"
	"slices"
	"strconv"

	"rollcall/naming"
)

// largeDatagram is the size in bytes from which a datagram is compressed (http.md 7.2).
const largeDatagram = 1024

// Datagram returns a push over UDP, compressed if it is large. Its list has the grouped name, no
// group, and a protection flag that is always false. The acknowledgement repeats seq, which must
// be below 2^53, since some clients read it as a double.
func Datagram(seq uint64, info *naming.ServiceInfo) []byte { return datagram(seq, info, formatUDP) }

// FullDatagram is [Datagram] with the list in the full form.
func FullDatagram(seq uint64, info *naming.ServiceInfo) []byte {
	return datagram(seq, info, formatFullUDP)
}

func datagram(seq uint64, info *naming.ServiceInfo, f format) []byte {
	shared := naming.Encoded(info, f, func(s *naming.ServiceInfo) []byte {
		return AppendString([]byte(`{"type":"dom","data":`), string(encodeServiceInfo(s, f)))
	})
	tail := append(strconv.AppendUint([]byte(`,"lastRefTime":`), seq, 10), '}')
	if len(shared)+len(tail) < largeDatagram {
		return slices.Concat(shared, tail)
	}
	return appendGzip(nil, nil, shared, deflated(info, f, shared), tail)
}

// DatagramChallenge returns a datagram without a list. Clients acknowledge it as one of a type that
// they do not know.
func DatagramChallenge(seq uint64) []byte {
	return append(strconv.AppendUint([]byte(`{"type":"check","lastRefTime":`), seq, 10), `,"data":""}`...)
}

// DatagramAck reads an acknowledgement: of a push, or else of a challenge. ok is false for other
// texts.
func DatagramAck(b []byte) (seq uint64, push, ok bool) {
	var ack struct {
		Type        Str `json:"type"`
		LastRefTime Str `json:"lastRefTime"`
	}
	if err := json.Unmarshal(b, &ack); err != nil || ack.Type == "" {
		return 0, false, false
	}
	n, err := strconv.ParseUint(string(ack.LastRefTime), 10, 64)
	return n, ack.Type == "push-ack", err == nil
}
