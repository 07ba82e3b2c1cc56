package transfer

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"golang.org/x/sync/semaphore"

	"rollcall/consistency"
	"rollcall/internal/config/bundle"
	"rollcall/internal/config/syntax"
	"rollcall/internal/text/printable"
)

// MaxUpload is the size of the largest zip in bytes.
const MaxUpload = bundle.MaxUpload

// maxEntries bounds all entries of a zip, also folders and the files that macOS adds.
const maxEntries = 3 * bundle.MaxFiles

// ErrTooLarge refuses an upload of more than [MaxUpload] bytes. It is a [bundle.ErrLimit].
var ErrTooLarge = fmt.Errorf("%w: the upload has more than %d bytes. "+
	"Divide it into several sets, or dump only the table config_info", bundle.ErrLimit, MaxUpload)

const (
	maxImports  = 2               // of a front end, at a time
	busyTimeout = 5 * time.Second // for a slot
)

// ErrBusy refuses an upload that finds no slot. It is a [consistency.ErrNotReady].
var ErrBusy error = busy{}

type busy struct{}

func (busy) Error() string {
	return "this node is busy with other imports, and nothing was written: try again later"
}
func (busy) Unwrap() error { return consistency.ErrNotReady }

// Uploads bounds the number of zips that a front end unpacks and imports, and so their CPU time. An upload takes a
// slot only when it is complete. The front end reserves its memory. Use [NewUploads].
type Uploads struct{ slots *semaphore.Weighted }

// NewUploads returns the limit for two imports.
func NewUploads() *Uploads { return &Uploads{semaphore.NewWeighted(maxImports)} }

// Begin starts an upload. Call Receive, then Open, and Close when the import has ended.
func (u *Uploads) Begin() *Upload { return &Upload{limits: u} }

// Upload is the zip of one request.
type Upload struct {
	limits *Uploads
	zip    []byte
	opened bool // it has a slot
}

// Receive reads the zip into memory. It fails with an error of package bundle.
func (u *Upload) Receive(r io.Reader) (err error) {
	u.zip, err = io.ReadAll(io.LimitReader(r, MaxUpload+1))
	switch {
	case err != nil:
		return fmt.Errorf("%w: the upload is incomplete (%w). Send it again", bundle.ErrUnreadable, err)
	case len(u.zip) > MaxUpload:
		return ErrTooLarge
	}
	return nil
}

// Open takes a slot and checks the zip. It fails with [ErrBusy], or with an error of package bundle.
func (u *Upload) Open(ctx context.Context, o bundle.Options) (*bundle.Bundle, error) {
	return u.open(ctx, o, bundle.ReadZip)
}

func (u *Upload) open(ctx context.Context, o bundle.Options, read func(io.ReaderAt, int64, bundle.Options) (*bundle.Bundle, error)) (*bundle.Bundle, error) {
	waiting, cancel := context.WithTimeout(ctx, busyTimeout)
	defer cancel()
	u.opened = u.limits.slots.Acquire(waiting, 1) == nil
	switch {
	case !u.opened:
		return nil, ErrBusy
	case bytes.Count(u.zip, []byte("PK\x01\x02")) > maxEntries: // before their list takes many times the size of the zip
		return nil, fmt.Errorf("%w: the zip has more than %d entries. Divide it into several sets", bundle.ErrLimit, maxEntries)
	}
	b, err := read(interruptible{bytes.NewReader(u.zip), ctx.Err}, int64(len(u.zip)), o)
	if err == nil {
		err = checkCost(b.Files, len(u.zip))
	}
	return b, cmp.Or(ctx.Err(), err)
}

// costPerByte is the cost of syntax checks that a byte of an upload allows. Real files need less than 1.
const costPerByte = 8

// checkCost refuses a small upload that unpacks to millions of list items. Any single file is allowed.
func checkCost(files []bundle.File, sentBytes int) error {
	left := syntax.MaxCost + costPerByte*sentBytes
	for _, f := range files {
		format := syntax.FormatOf(*cmp.Or(f.Type, new("")), f.DataID)
		if format == "" {
			continue
		}
		content, err := f.Content()
		if err != nil {
			return err
		}
		left -= syntax.Cost(format, content)
		if left < 0 {
			return fmt.Errorf("%w: up to %s, the files have too many keys and list items for an upload of %d bytes. "+
				"Divide it into several sets", bundle.ErrLimit, printable.Text(f.Path), sentBytes)
		}
	}
	return nil
}

// interruptible fails once the caller has left, which ends the unpacking of a zip.
type interruptible struct {
	in  io.ReaderAt
	err func() error
}

func (r interruptible) ReadAt(p []byte, offset int64) (int, error) {
	if err := r.err(); err != nil {
		return 0, err
	}
	return r.in.ReadAt(p, offset)
}

// Close releases the slot.
func (u *Upload) Close() {
	if u.opened {
		u.limits.slots.Release(1)
	}
	u.zip, u.opened = nil, false
}
