package wire

import (
	"errors"
	"fmt"
	"slices"

	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"

	"rollcall/naming"
)

// Payload is the one message of the gRPC protocol.
type Payload struct {
	Type     string   // class name of the JSON in Body
	ClientIP string   // address that the sender reports; may be empty
	Headers  []Header // nil when there are none
	// Body is JSON in consecutive pieces. A received payload has at most one.
	Body [][]byte

	list *naming.ServiceInfo // if set, Body has three pieces, and the second encodes this list
}

// Header is a header of a payload. For so few, a map would cost more than the check of a login.
type Header struct{ Name, Value string }

// Header returns the value of the last header with a name, or "".
func (p *Payload) Header(name string) string {
	for _, h := range slices.Backward(p.Headers) {
		if h.Name == name {
			return h.Value
		}
	}
	return ""
}

// JSON returns the body in one piece; it may be empty.
func (p *Payload) JSON() []byte {
	switch len(p.Body) {
	case 0:
		return nil
	case 1:
		return p.Body[0]
	}
	var b []byte
	for _, part := range p.Body {
		b = append(b, part...)
	}
	return b
}

// Field numbers of Metadata, Payload and google.protobuf.Any (grpc.md 1.1).
const (
	fieldType     = 3
	fieldHeaders  = 7
	fieldClientIP = 8
	fieldMetadata = 2
	fieldBody     = 3
	fieldAnyValue = 2
	fieldMapKey   = 1
	fieldMapValue = 2
)

// Codec reads and writes *Payload for gRPC in protobuf format.
type Codec struct{}

// Name returns "proto".
func (Codec) Name() string { return "proto" }

// Marshal writes a *Payload or [Gzipped]. The pieces of a body are not copied.
func (Codec) Marshal(v any) (mem.BufferSlice, error) {
	if g, ok := v.(*Gzipped); ok {
		return mem.BufferSlice{g.marshal()}, nil
	}
	p, ok := v.(*Payload)
	if !ok {
		return nil, fmt.Errorf("marshal %T: this service sends payloads only", v)
	}
	head, body := p.head()
	if body <= smallBody {
		for _, part := range p.Body {
			head = append(head, part...)
		}
		return mem.BufferSlice{mem.SliceBuffer(head)}, nil
	}
	out := make(mem.BufferSlice, 0, 1+len(p.Body))
	out = append(out, mem.SliceBuffer(head))
	for _, part := range p.Body {
		out = append(out, mem.SliceBuffer(part))
	}
	return out, nil
}

// head returns the protobuf bytes that precede the body, and the size of the body.
func (p *Payload) head() (head []byte, body int) {
	for _, part := range p.Body {
		body += len(part)
	}
	meta := make([]byte, 0, 96)
	if p.Type != "" {
		meta = protowire.AppendTag(meta, fieldType, protowire.BytesType)
		meta = protowire.AppendString(meta, p.Type)
	}
	for _, h := range p.Headers {
		k, value := h.Name, h.Value
		meta = protowire.AppendTag(meta, fieldHeaders, protowire.BytesType)
		entry := protowire.SizeTag(fieldMapKey) + protowire.SizeBytes(len(k)) + protowire.SizeTag(fieldMapValue) + protowire.SizeBytes(len(value))
		meta = protowire.AppendVarint(meta, uint64(entry))
		meta = protowire.AppendTag(meta, fieldMapKey, protowire.BytesType)
		meta = protowire.AppendString(meta, k)
		meta = protowire.AppendTag(meta, fieldMapValue, protowire.BytesType)
		meta = protowire.AppendString(meta, value)
	}
	if p.ClientIP != "" {
		meta = protowire.AppendTag(meta, fieldClientIP, protowire.BytesType)
		meta = protowire.AppendString(meta, p.ClientIP)
	}
	head = make([]byte, 0, len(meta)+128) // with room for a short body
	head = protowire.AppendTag(head, fieldMetadata, protowire.BytesType)
	head = protowire.AppendBytes(head, meta)
	head = protowire.AppendTag(head, fieldBody, protowire.BytesType)
	anySize := protowire.SizeTag(fieldAnyValue) + protowire.SizeBytes(body)
	head = protowire.AppendVarint(head, uint64(anySize))
	head = protowire.AppendTag(head, fieldAnyValue, protowire.BytesType)
	head = protowire.AppendVarint(head, uint64(body))
	return head, body
}

// smallBody is the size up to which one copied buffer is cheaper than several.
const smallBody = 512

// maxHeaders limits the memory of a payload: an empty header takes two bytes on the wire.
const maxHeaders = 1000

var errMalformed = errors.New("malformed payload")

// Unmarshal reads a *Payload. It copies the data.
func (Codec) Unmarshal(data mem.BufferSlice, v any) error {
	p, ok := v.(*Payload)
	if !ok {
		return fmt.Errorf("unmarshal %T: this service receives payloads only", v)
	}
	return p.Unmarshal(data.Materialize())
}

// Unmarshal reads protobuf. The body refers to b.
func (p *Payload) Unmarshal(b []byte) error {
	*p = Payload{}
	return eachField(b, func(num protowire.Number, value []byte) error {
		switch num {
		case fieldMetadata:
			return eachField(value, p.metadataField)
		case fieldBody:
			return eachField(value, func(num protowire.Number, value []byte) error {
				if num == fieldAnyValue {
					p.Body = append(p.Body[:0], value)
				}
				return nil
			})
		}
		return nil
	})
}

func (p *Payload) metadataField(num protowire.Number, value []byte) error {
	switch num {
	case fieldType:
		p.Type = string(value)
	case fieldClientIP:
		p.ClientIP = string(value)
	case fieldHeaders:
		var k, val string
		err := eachField(value, func(num protowire.Number, value []byte) error {
			switch num {
			case fieldMapKey:
				k = string(value)
			case fieldMapValue:
				val = string(value)
			}
			return nil
		})
		if err != nil {
			return err
		}
		if len(p.Headers) == maxHeaders {
			return fmt.Errorf("%w: more than %d headers", errMalformed, maxHeaders)
		}
		p.Headers = append(p.Headers, Header{k, val})
	}
	return nil
}

// eachField calls fn for each length-delimited field and skips the others.
func eachField(b []byte, fn func(protowire.Number, []byte) error) error {
	for len(b) > 0 {
		num, typ, n := protowire.ConsumeTag(b)
		if n < 0 {
			return errMalformed
		}
		b = b[n:]
		if typ != protowire.BytesType {
			if n = protowire.ConsumeFieldValue(num, typ, b); n < 0 {
				return errMalformed
			}
			b = b[n:]
			continue
		}
		value, n := protowire.ConsumeBytes(b)
		if n < 0 {
			return errMalformed
		}
		if err := fn(num, value); err != nil {
			return err
		}
		b = b[n:]
	}
	return nil
}
