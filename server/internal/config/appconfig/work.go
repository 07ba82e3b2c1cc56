package appconfig

import (
	"crypto/sha256"

	"rollcall/internal/config/contents"
	"rollcall/internal/config/syntax"
)

// contentWork holds the results of the syntax check and the compression. Retries of a write and both phases of an import
// share it, so that the content is parsed and compressed once.
type contentWork struct {
	sum    [sha256.Size]byte
	format string // of the syntax check; empty: there was none
	fault  *syntax.Error
	packed []byte
}

// on returns w, after dropping its results if they are for another content.
func (w *contentWork) on(content string) *contentWork {
	if sum := sha256.Sum256([]byte(content)); w.sum != sum {
		*w = contentWork{sum: sum}
	}
	return w
}

// compress returns the compressed content. w may be nil.
func (w *contentWork) compress(content string) []byte {
	if w == nil {
		return contents.Compress([]byte(content))
	}
	if w.on(content).packed == nil {
		w.packed = contents.Compress([]byte(content))
	}
	return w.packed
}
