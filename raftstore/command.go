package raftstore

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/naming/namingpb"
)

// newestFormat is the newest format of operations that this program reads; see
// command.proto. There is no format 3, because backups of the first release have that number.
const newestFormat = 8

// oldestMemberFormat is the newest format of release 0.7.0, the oldest one that can be in a cluster with this program.
const oldestMemberFormat = 8

// credentialsFormat is the first format with encrypted credentials of health checks.
const credentialsFormat = 8

// approvalFormat is the first format with the approval settings of namespaces.
const approvalFormat = 7

// groupFormat is the first format with groups of updates and with the data key.
const groupFormat = 6

// auditFormat is the first format with the audit.
const auditFormat = 5

// restoreFormat is the first format with restores in the log.
const restoreFormat = 4

// verdictFormat is the first format with verdicts. Nodes that cannot read them would show another health.
const verdictFormat = 2

// positionBits is the part of a version that distinguishes operations of one log entry;
// see [versionAt].
const positionBits = 16

// requestBytes is the length of the id of a write that is remembered.
const requestBytes = 16

const checksumBytes = 4

// Numbers of fields of Operation.
const (
	formatField  = 14
	requestField = 15
	auditField   = 16
)

var (
	errMalformed = errors.New("malformed command")
	errNewer     = errors.New("a newer version of the program has written this, start that version")
)

// versionAt returns the version of the datum that an operation writes, from its log entry
// and its position in it: index<<16 | position. Versions grow along the log.
func versionAt(index uint64, position int) consistency.Version {
	return consistency.Version{Time: index<<positionBits | uint64(position)}
}

// encodeCommand returns a log entry with encoded operations: the CRC-32C of the rest, and
// the message Command.
func encodeCommand(operations [][]byte, now time.Time) []byte {
	size := checksumBytes + 16
	for _, op := range operations {
		size += len(op) + 8
	}
	b := make([]byte, checksumBytes, size)
	for _, op := range operations {
		b = protowire.AppendTag(b, 1, protowire.BytesType)
		b = protowire.AppendBytes(b, op)
	}
	b = protowire.AppendTag(b, 2, protowire.VarintType)
	b = protowire.AppendVarint(b, uint64(max(0, now.UnixMilli())))
	binary.LittleEndian.PutUint32(b, checksum(b[checksumBytes:]))
	return b
}

func checksum(b []byte) uint32 { return crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)) }

// commandBody returns the message of a log entry and verifies its checksum.
func commandBody(b []byte) ([]byte, error) {
	if len(b) <= checksumBytes {
		return nil, fmt.Errorf("%w: it has %d bytes", errMalformed, len(b))
	}
	if binary.LittleEndian.Uint32(b) != checksum(b[checksumBytes:]) {
		return nil, fmt.Errorf("%w: the checksum does not match", errMalformed)
	}
	return b[checksumBytes:], nil
}

// command is a decoded log entry.
type command struct {
	operations []operation // never empty
	timeMs     uint64      // wall clock of the leader that made the entry
}

// restores returns whether the command is a part of a restore.
func (c command) restores() bool {
	_, ok := c.operations[0].change.(*restorePart)
	return ok
}

// operation is a decoded write.
type operation struct {
	format  uint32
	request []byte
	change  any        // consistency.Publication, consistency.Update, clusterID, *HealthOp or *restorePart
	audit   *AuditLine // may be nil
}

// clusterID names the nodes that share a log.
type clusterID string

func decodeCommand(b []byte) (command, error) {
	body, err := commandBody(b)
	if err != nil {
		return command{}, err
	}
	c, ok := readPublications(body)
	if !ok {
		if c, err = unmarshalCommand(body); err != nil {
			return command{}, err
		}
	}
	if n := len(c.operations); n == 0 || n > 1<<positionBits {
		return command{}, fmt.Errorf("%w: %d operations", errMalformed, n)
	}
	return c, nil
}

func unmarshalCommand(body []byte) (command, error) {
	m := new(Command)
	if err := proto.Unmarshal(body, m); err != nil {
		return command{}, fmt.Errorf("%w: %w", errMalformed, err)
	}
	c := command{timeMs: m.GetTimeMs(), operations: make([]operation, len(m.GetOperations()))}
	for n, op := range m.GetOperations() {
		if err := checkFormat(op); err != nil {
			return command{}, fmt.Errorf("operation %d: %w", n, err)
		}
		c.operations[n] = operation{op.GetFormat(), op.GetRequest(), decodeChange(op), op.GetAudit()}
		if op.GetRestore() != nil {
			part, err := decodeRestore(op.GetRestore())
			if err != nil {
				return command{}, err
			}
			c.operations[n].change = part
		}
	}
	return c, nil
}

// checkFormat returns an error if this program cannot apply the operation.
func checkFormat(op *Operation) error {
	switch {
	case op.GetFormat() > newestFormat:
		return fmt.Errorf("%w: it has format %d, this program reads formats up to %d", errNewer, op.GetFormat(), newestFormat)
	case op.GetChange() == nil:
		return fmt.Errorf("%w: unknown operation", errMalformed)
	case len(op.GetRequest()) != 0 && len(op.GetRequest()) != requestBytes:
		return fmt.Errorf("%w: a request of %d bytes", errMalformed, len(op.GetRequest()))
	}
	return nil
}

// formatOf returns the format of an encoded operation. It does not decode the change.
func formatOf(operation []byte) (format uint32, err error) {
	if len(operation) == 0 {
		return 0, fmt.Errorf("%w: it is empty", errMalformed)
	}
	for b := operation; len(b) > 0; {
		number, _, size := protowire.ConsumeField(b)
		if size < 0 {
			return 0, fmt.Errorf("%w: %w", errMalformed, protowire.ParseError(size))
		}
		if number == formatField {
			_, _, tag := protowire.ConsumeTag(b)
			value, _ := protowire.ConsumeVarint(b[tag:])
			format = uint32(value)
		}
		b = b[size:]
	}
	if format > newestFormat {
		return format, fmt.Errorf("%w: it has format %d, this program reads formats up to %d", errNewer, format, newestFormat)
	}
	return format, nil
}

// withAudit raises the format of a well-formed operation with a line, so that the FSM keeps the line.
// Of two fields with one number, the last counts.
func withAudit(operation []byte) (raised []byte, ok bool) {
	for b := operation; len(b) > 0; {
		number, _, size := protowire.ConsumeField(b)
		if number == auditField {
			return protowire.AppendVarint(protowire.AppendTag(slices.Clip(operation), formatField, protowire.VarintType), auditFormat), true
		}
		b = b[size:]
	}
	return operation, false
}

// encode returns an encoded operation.
func encode(op *Operation) ([]byte, error) {
	b, err := proto.Marshal(op)
	if err != nil {
		return nil, fmt.Errorf("encode operation: %w", err)
	}
	if len(b) > maxOperationBytes {
		return nil, &naming.InvalidError{Fault: naming.FaultValue, Rule: naming.RuleQuota, Text: fmt.Sprintf(
			"a write of %d bytes is too large, the limit is %d. Divide it into several requests",
			len(b), maxOperationBytes)}
	}
	return b, nil
}

func publishOperation(p consistency.Publication) *Operation {
	op := &PublishOp{
		Service: namingpb.FromKey(p.Service), Publisher: p.Publisher, Cause: uint32(p.Cause), Actor: p.Actor,
		Instances: make([]*namingpb.Instance, len(p.Instances)), Stamp: uint64(p.Stamp),
	}
	for n, i := range p.Instances {
		op.Instances[n] = namingpb.FromInstance(i)
	}
	return &Operation{Change: &Operation_Publish{op}}
}

func decodePublish(m *PublishOp) consistency.Publication {
	p := consistency.Publication{
		Service: m.GetService().Key(), Publisher: m.GetPublisher(), Cause: consistency.Cause(m.GetCause()), Actor: m.GetActor(),
		Instances: make([]*naming.Registration, len(m.GetInstances())), Stamp: naming.Stamp(m.GetStamp()),
	}
	for n, i := range m.GetInstances() {
		p.Instances[n] = i.Instance()
	}
	return p
}

func updateOperation(u consistency.Update) *Operation {
	op := updateMessage(u)
	op.Cause, op.Actor = uint32(u.Cause), u.Actor
	out := &Operation{Change: &Operation_Update{op}}
	switch {
	case u.EncryptsCredentials():
		out.Format = credentialsFormat
	case u.Collection == consistency.CollectionApproval:
		out.Format = approvalFormat
	case len(u.With) > 0, u.Collection == consistency.CollectionDataKey:
		out.Format = groupFormat
	case u.Collection == consistency.CollectionVerdicts:
		out.Format = verdictFormat
	}
	return out
}

// updateMessage encodes an update without its cause and actor.
func updateMessage(u consistency.Update) *UpdateOp {
	op := &UpdateOp{Collection: u.Collection, Name: u.Name, Value: u.Value, IfVersion: u.IfVersion, Delete: u.Delete}
	if u.Service != (naming.ServiceKey{}) {
		op.Service = namingpb.FromKey(u.Service)
	}
	for _, f := range u.Set {
		op.Set = append(op.Set, &Field{Path: f.Path, Value: f.Value})
	}
	for _, member := range u.With {
		op.With = append(op.With, updateMessage(member))
	}
	return op
}

func decodeUpdate(m *UpdateOp) consistency.Update {
	u := consistency.Update{
		RecordKey: consistency.RecordKey{Collection: m.GetCollection(), Service: m.GetService().Key(), Name: m.GetName()},
		Value:     m.Value, IfVersion: m.IfVersion, Delete: m.GetDelete(), Cause: consistency.Cause(m.GetCause()), Actor: m.GetActor(),
	}
	for _, f := range m.GetSet() {
		u.Set = append(u.Set, consistency.Field{Path: f.GetPath(), Value: f.GetValue()})
	}
	for _, member := range m.GetWith() {
		u.With = append(u.With, decodeUpdate(member))
	}
	return u
}

// marked adds the id of a request to an encoded operation, if there is one.
func marked(b []byte, request string) []byte {
	if request == "" {
		return b
	}
	b = protowire.AppendTag(slices.Clip(b), requestField, protowire.BytesType)
	return protowire.AppendBytes(b, requestID(request))
}

// requestID returns the form of a request in the log.
func requestID(request string) []byte {
	sum := sha256.Sum256([]byte(request))
	return sum[:requestBytes]
}

// decodeChange returns the change of an operation that checkFormat accepts, or nil for a part of
// a restore; see operation.
func decodeChange(op *Operation) any {
	switch c := op.GetChange().(type) {
	case *Operation_Publish:
		return decodePublish(c.Publish)
	case *Operation_Update:
		return decodeUpdate(c.Update)
	case *Operation_SetHealth:
		return c.SetHealth
	case *Operation_SetCluster:
		return clusterID(c.SetCluster)
	}
	return nil
}
