package textfile

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"unicode/utf16"
	"unicode/utf8"
)

const utf8Mark = "\xef\xbb\xbf"

// wide is an encoding with units of several bytes. The decoders of x/text do not serve here:
// they replace what they cannot read.
type wide struct {
	name, mark string
	unit       int // in bytes
	order      binary.ByteOrder
}

// wides has UTF-32 first, because its mark begins like that of UTF-16.
func wides() []wide {
	return []wide{
		{"UTF-32LE", "\xff\xfe\x00\x00", 4, binary.LittleEndian},
		{"UTF-32BE", "\x00\x00\xfe\xff", 4, binary.BigEndian},
		{"UTF-16LE", "\xff\xfe", 2, binary.LittleEndian},
		{"UTF-16BE", "\xfe\xff", 2, binary.BigEndian},
	}
}

// marked returns the encoding whose byte order mark raw begins with.
func marked(raw []byte) (wide, bool) {
	for _, e := range wides() {
		if bytes.HasPrefix(raw, []byte(e.mark)) {
			return e, true
		}
	}
	return wide{}, false
}

func (e wide) first(raw []byte) rune {
	if e.unit == 2 {
		return rune(e.order.Uint16(raw))
	}
	return rune(e.order.Uint32(raw))
}

// decode returns raw in UTF-8, or false if it is not valid.
func (e wide) decode(raw []byte) ([]byte, bool) {
	if len(raw)%e.unit != 0 {
		return nil, false
	}
	out := make([]byte, 0, len(raw))
	for ; len(raw) > 0; raw = raw[e.unit:] {
		r := e.first(raw)
		if e.unit == 2 && utf16.IsSurrogate(r) && len(raw) > e.unit {
			raw = raw[e.unit:]
			if r = utf16.DecodeRune(r, e.first(raw)); r == utf8.RuneError {
				return nil, false
			}
		}
		if !utf8.ValidRune(r) {
			return nil, false
		}
		out = utf8.AppendRune(out, r)
	}
	return out, true
}

// mostlyASCII reports whether more than half of the units of raw are ASCII characters.
func (e wide) mostlyASCII(raw []byte) bool {
	ascii := 0
	for rest := raw; len(rest) >= e.unit; rest = rest[e.unit:] {
		if r := e.first(rest); r > 0 && r < utf8.RuneSelf {
			ascii++
		}
	}
	return ascii > 1 && 2*ascii > len(raw)/e.unit
}

// foreignFormat names the format of raw if it is plainly not UTF-8, even though its bytes may be valid.
func foreignFormat(raw []byte) string {
	if e, ok := marked(raw); ok {
		return e.name
	}
	switch {
	case bytes.HasPrefix(raw, []byte("PK\x03\x04")), bytes.HasPrefix(raw, []byte("PK\x05\x06")):
		return "a zip file"
	case bytes.HasPrefix(raw, []byte("\x1f\x8b")):
		return "a gzip file"
	}
	for _, e := range wides() {
		if e.mostlyASCII(raw) {
			return e.name + " without a byte order mark"
		}
	}
	return ""
}

// notUTF8 describes the encoding of invalid UTF-8.
func notUTF8(name string, raw []byte) error {
	if format := foreignFormat(raw); format != "" {
		return fmt.Errorf("%s is not UTF-8 text, but %s: give a text file that is saved as UTF-8", name, format)
	}
	if bytes.IndexByte(raw, 0) >= 0 {
		return fmt.Errorf("%s is not UTF-8 text: it has zero bytes, as binary data and UTF-16 do; give a text file that is saved as UTF-8", name)
	}
	valid := 0
	for valid < len(raw) {
		r, size := utf8.DecodeRune(raw[valid:])
		if r == utf8.RuneError && size == 1 {
			break
		}
		valid += size
	}
	return fmt.Errorf("%s is not UTF-8: line %d has another encoding, such as GBK or Latin-1; save it as UTF-8, or convert it with `iconv -f GBK -t UTF-8`",
		name, 1+bytes.Count(raw[:valid], []byte("\n")))
}
