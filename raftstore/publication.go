package raftstore

import (
	"math"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"

	"rollcall/consistency"
	"rollcall/naming"
)

// Every node decodes each write, and nearly all writes are publications. The functions in
// this file decode them without protobuf messages, which takes about half the time. A field
// that they lack costs time, not correctness: the library decodes the log entry then.

// Wire types. The tag of a field is number<<3 | type.
const (
	typeVarint = uint64(protowire.VarintType)
	typeDouble = uint64(protowire.Fixed64Type)
	typeBytes  = uint64(protowire.BytesType) // texts and messages
)

// readPublications decodes a message Command that contains only publications. It returns
// false for everything else, such as an unknown field or a text that is not UTF-8: decode
// that with the library.
func readPublications(b []byte) (c command, ok bool) {
	ok = readFields(string(b), func(tag, number uint64, value string) bool {
		switch tag {
		case 1<<3 | typeBytes:
			// Instances refer to their operation, which must not keep the whole entry in memory.
			op, ok := readOperation(strings.Clone(value))
			c.operations = append(c.operations, op)
			return ok
		case 2<<3 | typeVarint:
			c.timeMs = number
			return true
		}
		return false
	})
	return c, ok
}

func readOperation(s string) (op operation, ok bool) {
	var p consistency.Publication
	found := false
	ok = readFields(s, func(tag, _ uint64, value string) bool {
		switch tag {
		case 1<<3 | typeBytes:
			found = true
			return readPublication(value, &p)
		case requestField<<3 | typeBytes:
			op.request = []byte(value)
			return len(value) == requestBytes
		}
		return false
	})
	op.change = p
	return op, ok && found
}

func readPublication(s string, p *consistency.Publication) bool {
	return readFields(s, func(tag, number uint64, value string) bool {
		switch tag {
		case 1<<3 | typeBytes:
			return readServiceKey(value, &p.Service)
		case 2<<3 | typeBytes:
			return readText(value, &p.Publisher)
		case 3<<3 | typeBytes:
			i := new(naming.Registration)
			p.Instances = append(p.Instances, i)
			return readInstance(value, i)
		case 4<<3 | typeVarint:
			p.Cause = consistency.Cause(number)
			return true
		case 5<<3 | typeBytes:
			return readText(value, &p.Actor)
		case 6<<3 | typeVarint:
			p.Stamp = naming.Stamp(number)
			return true
		}
		return false
	})
}

func readServiceKey(s string, k *naming.ServiceKey) bool {
	return readFields(s, func(tag, _ uint64, value string) bool {
		switch tag {
		case 1<<3 | typeBytes:
			return readText(value, &k.Namespace)
		case 2<<3 | typeBytes:
			return readText(value, &k.Group)
		case 3<<3 | typeBytes:
			return readText(value, &k.Name)
		}
		return false
	})
}

func readInstance(s string, i *naming.Registration) bool {
	var key string
	var pairs []naming.Pair
	hasKey := false // the next text of the metadata is the value of key
	whole := readFields(s, func(tag, number uint64, value string) bool {
		switch tag {
		case 1<<3 | typeBytes:
			return readText(value, &i.ID)
		case 2<<3 | typeBytes:
			return readText(value, &i.IP)
		case 3<<3 | typeVarint:
			i.Port = int(uint32(number))
		case 4<<3 | typeBytes:
			return readText(value, &i.Cluster)
		case 5<<3 | typeDouble:
			i.Weight = math.Float64frombits(number)
		case 6<<3 | typeVarint:
			i.Healthy = number != 0
		case 7<<3 | typeVarint:
			i.Enabled = number != 0
		case 8<<3 | typeVarint:
			i.Ephemeral = number != 0
		case 9<<3 | typeBytes:
			hasKey = !hasKey
			if hasKey {
				return readText(value, &key)
			}
			pairs = append(pairs, naming.Pair{Key: key, Value: value})
			return utf8.ValidString(value)
		default:
			return false
		}
		return true
	})
	i.Metadata = naming.PackMetadata(pairs)
	return whole
}

func readText(s string, to *string) bool {
	*to = s
	return utf8.ValidString(s)
}

// readFields calls read for each field of a message until it returns false. It reports
// whether it has read the whole message. number is the content of a field with a number,
// value that of any other.
func readFields(s string, read func(tag, number uint64, value string) bool) bool {
	for len(s) > 0 {
		tag, size := protowire.ConsumeVarint([]byte(s))
		if size < 0 {
			return false
		}
		s = s[size:]
		var number uint64
		var value string
		switch tag & 7 {
		case typeVarint:
			number, size = protowire.ConsumeVarint([]byte(s))
		case typeDouble:
			number, size = protowire.ConsumeFixed64([]byte(s))
		case typeBytes:
			var length uint64
			if length, size = protowire.ConsumeVarint([]byte(s)); size < 0 || length > uint64(len(s)-size) {
				return false
			}
			s = s[size:]
			size = int(length)
			value = s[:size]
		default:
			return false
		}
		if size < 0 || !read(tag, number, value) {
			return false
		}
		s = s[size:]
	}
	return true
}
