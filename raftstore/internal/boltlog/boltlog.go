// Package boltlog keeps the log and the stable store of Raft in a bbolt file.
//
// The file has the format of hashicorp/raft-boltdb, so tools for that format can read it. The bucket
// "logs" maps an index to its entry in MessagePack, and "conf" is the stable store. Numbers are eight
// bytes, big-endian.
package boltlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"sync"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

const (
	logBucket    = "logs"
	stableBucket = "conf"
)

// ErrKeyNotFound means that the stable store lacks a key. Package raft recognizes it by its text.
var ErrKeyNotFound = errors.New("not found")

// Store is a [raft.LogStore] and a [raft.StableStore]. Each write is one synced transaction.
type Store struct {
	db       *bbolt.DB
	format   codec.MsgpackHandle
	decoders sync.Pool // of *codec.Decoder; a new one costs more than a small entry
}

// Open opens a file, and creates it unless the options say read-only. The options may be nil.
func Open(path string, options *bbolt.Options) (*Store, error) {
	db, err := bbolt.Open(path, 0o600, options)
	if err != nil {
		return nil, err
	}
	s := &Store{db: db}
	s.decoders.New = func() any { return codec.NewDecoderBytes(nil, &s.format) }
	if db.IsReadOnly() {
		return s, nil
	}
	err = s.write(func(tx *bbolt.Tx) error {
		_, logErr := tx.CreateBucketIfNotExists([]byte(logBucket))
		_, stableErr := tx.CreateBucketIfNotExists([]byte(stableBucket))
		return errors.Join(logErr, stableErr)
	})
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return s, nil
}

// write runs a transaction. After a panic bbolt's own Update would scan the damaged file again, in a
// goroutine where no caller can recover.
func (s *Store) write(change func(*bbolt.Tx) error) error {
	tx, err := s.db.Begin(true)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // does nothing after a commit
	if err := change(tx); err != nil {
		return err
	}
	return tx.Commit()
}

// Close closes the file.
func (s *Store) Close() error { return s.db.Close() }

// Stats returns the statistics of bbolt.
func (s *Store) Stats() bbolt.Stats { return s.db.Stats() }

// FirstIndex returns the lowest index; 0: the log is empty.
func (s *Store) FirstIndex() (uint64, error) { return s.indexAt((*bbolt.Cursor).First) }

// LastIndex returns the highest index; 0: the log is empty.
func (s *Store) LastIndex() (uint64, error) { return s.indexAt((*bbolt.Cursor).Last) }

func (s *Store) indexAt(move func(*bbolt.Cursor) (key, value []byte)) (index uint64, err error) {
	err = s.db.View(func(tx *bbolt.Tx) error {
		if key, _ := move(tx.Bucket([]byte(logBucket)).Cursor()); key != nil {
			index = binary.BigEndian.Uint64(key)
		}
		return nil
	})
	return index, err
}

// GetLog reads an entry, or returns [raft.ErrLogNotFound].
func (s *Store) GetLog(index uint64, entry *raft.Log) error {
	return s.db.View(func(tx *bbolt.Tx) error {
		value := tx.Bucket([]byte(logBucket)).Get(number(index))
		if value == nil {
			return raft.ErrLogNotFound
		}
		decoder := s.decoders.Get().(*codec.Decoder)
		defer s.decoders.Put(decoder)
		decoder.ResetBytes(value)
		return decoder.Decode(entry) // it copies, so the entry does not point into the mapped file
	})
}

// StoreLog writes an entry.
func (s *Store) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

// StoreLogs writes all of the entries or none.
func (s *Store) StoreLogs(entries []*raft.Log) error {
	return s.write(func(tx *bbolt.Tx) error {
		bucket := tx.Bucket([]byte(logBucket))
		bucket.FillPercent = 1 // entries are appended, so the free half of a page would stay free
		for _, entry := range entries {
			var value bytes.Buffer
			if err := codec.NewEncoder(&value, &s.format).Encode(entry); err != nil {
				return err
			}
			if err := bucket.Put(number(entry.Index), value.Bytes()); err != nil {
				return err
			}
		}
		return nil
	})
}

// DeleteRange deletes the entries from first to last, both included.
func (s *Store) DeleteRange(first, last uint64) error {
	return s.write(func(tx *bbolt.Tx) error {
		c := tx.Bucket([]byte(logBucket)).Cursor()
		for key, _ := c.Seek(number(first)); key != nil && binary.BigEndian.Uint64(key) <= last; key, _ = c.Next() {
			if err := c.Delete(); err != nil {
				return err
			}
		}
		return nil
	})
}

// Set writes a value of the stable store.
func (s *Store) Set(key, value []byte) error {
	return s.write(func(tx *bbolt.Tx) error { return tx.Bucket([]byte(stableBucket)).Put(key, value) })
}

// Get reads a value of the stable store, or returns [ErrKeyNotFound].
func (s *Store) Get(key []byte) (value []byte, err error) {
	err = s.db.View(func(tx *bbolt.Tx) error {
		if value = bytes.Clone(tx.Bucket([]byte(stableBucket)).Get(key)); value == nil {
			return ErrKeyNotFound
		}
		return nil
	})
	return value, err
}

// SetUint64 is Set for a number.
func (s *Store) SetUint64(key []byte, value uint64) error { return s.Set(key, number(value)) }

// GetUint64 is Get for a number.
func (s *Store) GetUint64(key []byte) (uint64, error) {
	value, err := s.Get(key)
	if err != nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(value), nil
}

func number(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }
