package confirm

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"rollcall/internal/text/entries"
)

// Limits of the state of a wait, in bytes of JSON.
const (
	maxState  = 48 << 20 // about 100,000 pending clients
	freeState = 4 << 20  // for a text of any length
	maxRatio  = 16       // further bytes for each byte of the text
)

// Encode returns the state of a wait as a text for the caller. It needs no signature: a caller that changes it
// misleads only itself, and [Decode] limits the cost by the length of the text.
func Encode(state any) (string, error) {
	encoded, err := json.Marshal(state)
	if err != nil {
		return "", fmt.Errorf("encode the state of a wait: %w", err)
	}
	var packed bytes.Buffer
	pack(&packed, encoded, gzip.BestSpeed)
	// Many similar clients compress better than Decode allows, so uncompressed spaces follow the JSON. They are
	// unpacked too, and take one byte of the ratio.
	minText := max(entries.MinBytes(encoded), (len(encoded)-freeState)/(maxRatio-1))
	if missing := base64.RawURLEncoding.DecodedLen(minText) + 1 - packed.Len(); missing > 0 {
		pack(&packed, bytes.Repeat([]byte{' '}, missing), gzip.NoCompression)
	}
	return base64.RawURLEncoding.EncodeToString(packed.Bytes()), nil
}

// pack appends a gzip member. A reader joins the members.
func pack(to *bytes.Buffer, data []byte, level int) {
	w, _ := gzip.NewWriterLevel(to, level) // the level is valid
	_, _ = w.Write(data)                   // a buffer has no error
	_ = w.Close()
}

// Decode reads a result of [Encode].
func Decode(text string, state any) error {
	r, err := gzip.NewReader(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(text)))
	if err != nil {
		return err
	}
	encoded, err := io.ReadAll(io.LimitReader(r, min(freeState+maxRatio*int64(len(text)), maxState)))
	if err != nil {
		return err
	}
	if err := entries.CheckUnpacked(encoded, len(text)); err != nil {
		return err
	}
	return json.Unmarshal(encoded, state)
}
