package gray

import (
	"crypto/md5" //nolint:gosec // the protocol's checksum
	"encoding/hex"
)

// Sum is the MD5 of a content; zero: there is none.
type Sum [md5.Size]byte

// unsure is equal to no content.
//
//nolint:gochecknoglobals // a constant
var unsure = Sum{1}

// SumOf returns the checksum of a content.
func SumOf(content string) Sum { return md5.Sum([]byte(content)) } //nolint:gosec // the protocol's checksum

// String returns the checksum as clients write it.
func (s Sum) String() string { return hex.EncodeToString(s[:]) }

// MarshalText implements [encoding.TextMarshaler].
func (s Sum) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (s *Sum) UnmarshalText(text []byte) error {
	*s = ParseSum(string(text))
	return nil
}

// ParseSum reads the checksum that a client sends. Without one it has nothing; any other text is equal to
// no content.
func ParseSum(text string) Sum {
	if text == "" {
		return Sum{}
	}
	b, err := hex.DecodeString(text)
	if err != nil || len(b) != md5.Size || Sum(b) == (Sum{}) {
		return unsure
	}
	return Sum(b)
}

// Shown is [Sum.String], but empty for a checksum that stands for no content.
func (s Sum) Shown() string {
	if s == (Sum{}) || s == unsure {
		return ""
	}
	return s.String()
}
