package contents

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"io"
	"sync"
)

//nolint:gochecknoglobals // pools have no state that a caller could see
var (
	decompressors = sync.Pool{New: func() any { return flate.NewReader(nil) }} // 40 KB each
	compressors   = sync.Pool{New: func() any {                                // 600 KB each
		w, _ := flate.NewWriter(nil, level) // fails only for an unknown level
		return w
	}}
)

// level is the lowest that also shrinks Base64, such as certificates. The faster ones store text without repetitions as it is.
const level = 7

// smallText is the size in bytes below which the code tables of DEFLATE cost more time than the saved bytes are worth.
const smallText = 512

// Compress returns a DEFLATE stream.
func Compress(text []byte) []byte {
	if size := uint16(len(text)); len(text) < smallText { //nolint:gosec // it is small
		block := append(make([]byte, 0, 5+len(text)), 1) // the last block, uncompressed (RFC 1951, 3.2.4)
		return append(binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint16(block, size), ^size), text...)
	}
	w := compressors.Get().(*flate.Writer)
	defer compressors.Put(w)
	var out bytes.Buffer
	w.Reset(&out)
	_, _ = w.Write(text) // a buffer has no errors
	_ = w.Close()
	return out.Bytes()
}

// Decompress reverses [Compress].
func Decompress(packed []byte) ([]byte, error) {
	r := decompressors.Get()
	defer decompressors.Put(r)
	_ = r.(flate.Resetter).Reset(bytes.NewReader(packed), nil) // never fails
	return io.ReadAll(r.(io.Reader))
}
