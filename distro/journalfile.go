package distro

import (
	"bytes"
	"encoding/binary"
	"errors"

	"github.com/cespare/xxhash/v2"
)

const (
	// journalVersion is the first byte of a journal. Earlier releases wrote lower ones; see [replica.Core.Load].
	journalVersion = 4
	// recordHeader is the size of a record's length and checksum.
	recordHeader = 4 + 8
)

var errJournalDamaged = errors.New("a record has a wrong checksum")

// frame returns a record as it is stored. An empty record marks a shutdown.
func frame(record []byte) []byte {
	b := make([]byte, 0, recordHeader+len(record))
	b = binary.BigEndian.AppendUint32(b, uint32(len(record))) //nolint:gosec // a few parts
	return append(binary.BigEndian.AppendUint64(b, xxhash.Sum64(record)), record...)
}

// readJournal returns the records that follow the version byte, and whether they end with a shutdown. It ignores a
// last record that a crash has truncated, or has left filled with zeros.
func readJournal(b []byte) (records [][]byte, shutDown bool, err error) {
	for len(b) >= recordHeader {
		size, sum := binary.BigEndian.Uint32(b), binary.BigEndian.Uint64(b[4:])
		b = b[recordHeader:]
		if uint64(size) > uint64(len(b)) {
			break
		}
		record, rest := b[:size], b[size:]
		switch intact := xxhash.Sum64(record) == sum; {
		case intact && size == 0:
			return records, true, nil
		case intact:
			records, b = append(records, record), rest
		case len(bytes.TrimLeft(rest, "\x00")) == 0:
			return records, false, nil
		default:
			return nil, false, errJournalDamaged
		}
	}
	return records, false, nil
}
