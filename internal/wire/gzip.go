package wire

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"hash/crc32"
	"math"
	"slices"
	"sync"

	"google.golang.org/grpc/mem"

	"rollcall/naming"
)

// A list is compressed once, although each message around it has its own sequence number. This
// works because a DEFLATE stream is a series of blocks (RFC 1951): the text before and after the
// list goes into uncompressed blocks, and the blocks of the list are copied.

// gzipHeader begins a gzip stream without a name or a time (RFC 1952).
const gzipHeader = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff"

// largeList is the size in bytes from which a list is compressed over TCP. Smaller lists fit into
// a few packets.
const largeList = 4 << 10

//nolint:gochecknoglobals // a compressor takes 1 MB
var compressors = sync.Pool{New: func() any {
	w, _ := flate.NewWriter(nil, flate.DefaultCompression) // the level is valid
	return w
}}

// deflatedFormat is the key of the compressed form of an encoding.
type deflatedFormat format

// deflated returns the DEFLATE blocks of plain, which is the encoding of a list in a format.
func deflated(info *naming.ServiceInfo, f format, plain []byte) []byte {
	return naming.Encoded(info, deflatedFormat(f), func(*naming.ServiceInfo) []byte {
		var out bytes.Buffer
		w := compressors.Get().(*flate.Writer)
		defer compressors.Put(w)
		w.Reset(&out)
		_, _ = w.Write(plain) // writing to a buffer cannot fail
		_ = w.Flush()         // ends on a byte boundary, without a final block
		return out.Bytes()
	})
}

// gzipFraming is the size in bytes that appendGzip adds to a short head and tail.
const gzipFraming = 40

// appendGzip appends head, list and tail as one gzip stream. blocks is the deflated list.
func appendGzip(b, head, list, blocks, tail []byte) []byte {
	b = append(slices.Grow(b, len(head)+len(blocks)+len(tail)+gzipFraming), gzipHeader...)
	b = appendStored(append(appendStored(b, head), blocks...), tail)
	b = append(b, 1, 0, 0, 0xff, 0xff) // an empty final block
	var sum uint32
	for _, part := range [...][]byte{head, list, tail} {
		sum = crc32.Update(sum, crc32.IEEETable, part)
	}
	b = binary.LittleEndian.AppendUint32(b, sum)
	return binary.LittleEndian.AppendUint32(b, uint32(len(head)+len(list)+len(tail)))
}

// appendStored appends text as uncompressed DEFLATE blocks.
func appendStored(b, text []byte) []byte {
	for block := range slices.Chunk(text, math.MaxUint16) {
		b = binary.LittleEndian.AppendUint16(append(b, 0), uint16(len(block)))
		b = append(binary.LittleEndian.AppendUint16(b, ^uint16(len(block))), block...)
	}
	return b
}

// Gzipped is a payload that [Codec] writes as a gzip stream. Only a large list in it is compressed.
type Gzipped Payload

// HasLargeList reports whether [Payload.Gzip] makes the payload smaller.
func (p *Payload) HasLargeList() bool { return p.list != nil && len(p.Body[1]) >= largeList }

// Gzip marks the payload as [Gzipped].
func (p *Payload) Gzip() *Gzipped { return (*Gzipped)(p) }

// marshal uses a pooled buffer for a list: it would be a fifth of the garbage of a push.
func (g *Gzipped) marshal() mem.Buffer {
	p := (*Payload)(g)
	head, _ := p.head()
	if !p.HasLargeList() {
		return mem.SliceBuffer(appendGzip(nil, head, nil, nil, p.JSON()))
	}
	name, list := cutName(p.Body[1]) // so that a nameless answer shares the blocks
	head = append(append(head, p.Body[0]...), name...)
	blocks, pool := deflated(p.list, formatGRPC, list), mem.DefaultBufferPool()
	b := pool.Get(len(head) + len(blocks) + len(p.Body[2]) + gzipFraming)
	*b = appendGzip((*b)[:0], head, list, blocks, p.Body[2])
	return mem.NewBuffer(b, pool)
}

// GzipHTTP returns [ServiceInfoHTTP] between head and tail as a gzip stream, or nil if the list
// is too small to be compressed.
func GzipHTTP(head string, info *naming.ServiceInfo, tail string) []byte {
	list := ServiceInfoHTTP(info)
	if len(list) < largeList {
		return nil
	}
	return appendGzip(nil, []byte(head), list, deflated(info, formatHTTP, list), []byte(tail))
}
