package confirm

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"strings"
)

// maxState limits the state of a wait in bytes of JSON. It has room for about 100,000 pending clients.
const maxState = 48 << 20

// Encode returns the state of a wait as a text for the caller. It needs no signature: a caller that changes it
// misleads only itself.
func Encode(state any) (string, error) {
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestSpeed) // the level is valid
	if err := json.NewEncoder(w).Encode(state); err != nil {
		return "", fmt.Errorf("encode the state of a wait: %w", err)
	}
	_ = w.Close() // a buffer has no error
	return base64.RawURLEncoding.EncodeToString(packed.Bytes()), nil
}

// Decode reads a result of [Encode].
func Decode(text string, state any) error {
	r, err := gzip.NewReader(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(text)))
	if err != nil {
		return err
	}
	encoded, err := io.ReadAll(io.LimitReader(r, maxState))
	if err != nil {
		return err
	}
	return json.Unmarshal(encoded, state)
}
