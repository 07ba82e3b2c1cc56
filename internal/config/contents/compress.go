package contents

import (
	"bytes"
	"compress/flate"
	"io"
	"slices"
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

const headerSize = 5

// plainHeader returns the start of a stream whose only block has a small text, uncompressed (RFC 1951, 3.2.4).
func plainHeader(size int) [headerSize]byte {
	low, high := byte(size&0xff), byte(size>>8&0xff)
	return [...]byte{1, low, high, ^low, ^high}
}

// Compress returns a DEFLATE stream.
func Compress(text []byte) []byte {
	if len(text) < smallText {
		header := plainHeader(len(text))
		return slices.Concat(header[:], text)
	}
	w := compressors.Get().(*flate.Writer)
	defer compressors.Put(w)
	var out bytes.Buffer
	w.Reset(&out)
	_, _ = w.Write(text) // a buffer has no errors
	_ = w.Close()
	return out.Bytes()
}

// Decompress reverses [Compress]. The result may be a part of packed.
func Decompress(packed []byte) ([]byte, error) {
	if size := len(packed) - headerSize; size >= 0 && size < smallText && [headerSize]byte(packed) == plainHeader(size) {
		return packed[headerSize:], nil
	}
	r := decompressors.Get()
	defer decompressors.Put(r)
	_ = r.(flate.Resetter).Reset(bytes.NewReader(packed), nil) // never fails
	const usualRatio = 3
	text := bytes.NewBuffer(make([]byte, 0, usualRatio*len(packed)+bytes.MinRead))
	_, err := text.ReadFrom(r.(io.Reader))
	return text.Bytes(), err
}
