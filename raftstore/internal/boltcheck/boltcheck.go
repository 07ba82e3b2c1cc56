// Package boltcheck verifies the structure of a bbolt file without mapping it.
//
// bbolt trusts its pages. On a damaged file it panics or faults in goroutines of its own, where no
// caller can recover, and its Tx.Check does the same. If one of its two meta pages is damaged it
// uses the other without notice, which can drop the last transaction. A file that passes this
// check has neither problem. Keys and values have no checksum in bbolt: the caller verifies them.
//
// The layout is version 2 of bbolt's format, in the byte order of the machine.
package boltcheck

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"math/bits"
	"os"
	"slices"
)

const (
	pageHeader   = 16 // id 8, flags 2, count 2, overflow 4
	element      = 16 // leaf: flags, offset, key size, value size, 4 each; branch: offset 4, key size 4, page 8
	bucketHeader = 16 // root page 8, sequence 8; followed by a leaf if the root page is 0
	metaBytes    = 64 // magic 4, version 4, page size 4, flags 4, root bucket 16, free list 8, pages 8, transaction 8, checksum 8

	branchPage = 0x01
	leafPage   = 0x02
	bucketLeaf = 0x01 // flags of an element whose value is a bucket

	magic   = 0xED0CDAED
	version = 2
)

var order = binary.NativeEndian //nolint:gochecknoglobals // a constant

// Fault describes a damage.
type Fault string

func (f Fault) Error() string { return string(f) }

func faultf(format string, args ...any) error { return Fault(fmt.Sprintf(format, args...)) }

// File returns a [Fault] unless the file is whole and has either no bucket or exactly the named
// ones, which are sorted and have no buckets inside. No process may write to it meanwhile.
func File(path string, buckets ...string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	c := &checker{file: file, seen: make(map[uint64]bool)}
	if err := c.readMeta(); err != nil {
		return err
	}
	var names []string
	root := &tree{checker: c, flags: bucketLeaf, visit: func(key, value []byte) error {
		names = append(names, string(key))
		return c.bucket(key, value)
	}}
	if err := root.page(c.root); err != nil {
		return err
	}
	if len(names) > 0 && !slices.Equal(names, buckets) {
		return faultf("it has the buckets %q instead of %q", names, buckets)
	}
	return nil
}

type checker struct {
	file *os.File
	meta
	seen map[uint64]bool // pages
}

type meta struct{ pageSize, root, pages, transaction uint64 }

// readMeta verifies both meta pages and keeps the newer one.
func (c *checker) readMeta() error {
	for n := range uint64(2) {
		b, err := c.read(n*c.pageSize+pageHeader, metaBytes)
		if err != nil {
			return err
		}
		sum := fnv.New64a()
		_, _ = sum.Write(b[:metaBytes-8])
		m := meta{uint64(order.Uint32(b[8:])), order.Uint64(b[16:]), order.Uint64(b[40:]), order.Uint64(b[48:])}
		if order.Uint32(b) != magic || order.Uint32(b[4:]) != version || order.Uint64(b[56:]) != sum.Sum64() || bits.OnesCount64(m.pageSize) != 1 {
			return faultf("its header in page %d is not valid", n)
		}
		if n == 0 || m.transaction > c.transaction {
			c.meta = m
		}
	}
	file, err := c.file.Stat()
	if err == nil && uint64(file.Size())/c.pageSize < c.pages {
		return faultf("it is cut short: it has %d bytes of %d", file.Size(), c.pages*c.pageSize)
	}
	return err
}

func (c *checker) read(offset, size uint64) ([]byte, error) {
	b := make([]byte, size)
	_, err := c.file.ReadAt(b, int64(offset))
	if errors.Is(err, io.EOF) {
		return nil, faultf("it is cut short before byte %d", offset+size)
	}
	return b, err
}

// readPage returns a page with its overflow pages. Each page can be read once, which ends cycles.
func (c *checker) readPage(id uint64) ([]byte, error) {
	if id < 2 || id >= c.pages {
		return nil, faultf("it refers to page %d of %d", id, c.pages)
	}
	b, err := c.read(id*c.pageSize, c.pageSize)
	if err != nil {
		return nil, err
	}
	overflow := uint64(order.Uint32(b[12:]))
	if order.Uint64(b) != id || id+overflow >= c.pages {
		return nil, faultf("the header of page %d is not valid", id)
	}
	for page := id; page <= id+overflow; page++ {
		if c.seen[page] {
			return nil, faultf("page %d is used twice", page)
		}
		c.seen[page] = true
	}
	if overflow == 0 {
		return b, nil
	}
	return c.read(id*c.pageSize, (1+overflow)*c.pageSize)
}

func (c *checker) bucket(name, value []byte) error {
	t := &tree{checker: c, visit: func(_, _ []byte) error { return nil }}
	switch {
	case len(value) == bucketHeader && order.Uint64(value) != 0:
		return t.page(order.Uint64(value))
	case len(value) >= bucketHeader+pageHeader && order.Uint64(value) == 0 && order.Uint16(value[bucketHeader+8:]) == leafPage:
		return t.node(fmt.Sprintf("bucket %q", name), value[bucketHeader:])
	}
	return faultf("the header of bucket %q is not valid", name)
}

// tree walks the pages of one bucket in the order of their keys.
type tree struct {
	*checker
	flags uint32 // of each element in a leaf
	visit func(key, value []byte) error

	last  []byte // the previous key in a leaf
	floor []byte // the previous key in a branch
}

func (t *tree) page(id uint64) error {
	b, err := t.readPage(id)
	if err != nil {
		return err
	}
	return t.node(fmt.Sprint("page ", id), b)
}

// node verifies a branch or a leaf. bbolt writes keys and values right behind the elements, without
// gaps, so a wrong count, offset or size shows.
func (t *tree) node(name string, b []byte) error {
	kind, count := order.Uint16(b[8:]), uint64(order.Uint16(b[10:]))
	next := pageHeader + count*element
	validBranch := kind == branchPage && count > 0 // only a leaf may be empty
	validKind := kind == leafPage || validBranch
	if !validKind || next > uint64(len(b)) {
		return faultf("the header of %s is not valid", name)
	}
	for n := range count {
		at := pageHeader + n*element
		e := b[at:]
		flags, offset, keySize, valueSize := t.flags, order.Uint32(e), order.Uint32(e[4:]), uint32(0)
		if kind == leafPage {
			flags, offset, keySize, valueSize = order.Uint32(e), order.Uint32(e[4:]), order.Uint32(e[8:]), order.Uint32(e[12:])
		}
		keyEnd := next + uint64(keySize)
		end := keyEnd + uint64(valueSize)
		if flags != t.flags || at+uint64(offset) != next || end > uint64(len(b)) {
			return faultf("element %d of %s is not valid", n, name)
		}
		key := b[next:keyEnd]
		if bytes.Compare(key, t.last) <= 0 || bytes.Compare(key, t.floor) < 0 {
			return faultf("key %d of %s is out of order", n, name)
		}
		var err error
		if kind == leafPage {
			t.last = key
			err = t.visit(key, b[keyEnd:end])
		} else {
			t.floor = key
			err = t.page(order.Uint64(e[8:]))
		}
		if err != nil {
			return err
		}
		next = end
	}
	return nil
}
