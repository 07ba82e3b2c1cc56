package transfer

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"rollcall/internal/bundle"
)

// MaxUpload is the size of the largest zip in bytes.
const MaxUpload = 64 << 20

// maxEntries bounds all entries of a zip, also folders and the files that macOS adds.
const maxEntries = 3 * bundle.MaxFiles

// ErrTooLarge refuses a zip of more than [MaxUpload] bytes. It is a [bundle.ErrLimit].
var ErrTooLarge = fmt.Errorf("%w: the zip has more than %d bytes. Divide it into several sets", bundle.ErrLimit, MaxUpload)

// Uploads bounds the number of zips that a front end has in memory. Use [NewUploads].
type Uploads struct{ slotsCh chan struct{} }

// NewUploads returns room for two zips.
func NewUploads() *Uploads { return &Uploads{make(chan struct{}, 2)} }

// Enter waits for room until the context ends. Call leave when the import has ended.
func (u *Uploads) Enter(ctx context.Context) (leave func(), err error) {
	select {
	case u.slotsCh <- struct{}{}:
		return func() { <-u.slotsCh }, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("this node is busy with other imports, try again later: %w", ctx.Err())
	}
}

// Receive reads a zip into memory and checks it. Its errors are those of package bundle.
func Receive(r io.Reader, o bundle.Options) (*bundle.Bundle, error) {
	zip, err := io.ReadAll(io.LimitReader(r, MaxUpload+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: the upload is incomplete (%w). Send it again", bundle.ErrUnreadable, err)
	case len(zip) > MaxUpload:
		return nil, ErrTooLarge
	case bytes.Count(zip, []byte("PK\x01\x02")) > maxEntries: // before their list takes many times the size of the zip
		return nil, fmt.Errorf("%w: the zip has more than %d entries. Divide it into several sets", bundle.ErrLimit, maxEntries)
	}
	return bundle.ReadZip(bytes.NewReader(zip), int64(len(zip)), o)
}
