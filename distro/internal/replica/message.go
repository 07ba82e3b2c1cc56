package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"rollcall/consistency"
	"rollcall/distro/internal/lifecycle"
	"rollcall/naming"
)

// messageVersion is the format of messages and of saved logs. A node ignores other formats.
const messageVersion = 3

// Message is a message from one node to another. There is one kind. A message may be lost,
// repeated or reordered.
type Message struct {
	from, to     uint64 // boot ids of the sender and the receiver
	number, echo uint64 // of this message; the highest that came from the receiver

	// The sender's own log.
	length, floor uint64
	live, digest  uint64

	clock      naming.Stamp
	guessed    bool   // see clock.guessed
	position   uint64 // how far the receiver's log has arrived at the sender
	question   bool   // the sender wants an answer
	overloaded bool   // the sender makes clients wait
	statuses   []status
	requests   []request
	parts      []part
}

// status is what the sender has of another origin's log.
type status struct {
	Origin
	length   uint64
	complete bool // the sender can pass it on
	alive    bool // the sender sees the origin run
	// ended is when the grace period of the dead origin did. Such a status has no other value.
	ended naming.Stamp
}

// request asks for the entries after a position in a log.
type request struct {
	Origin
	from uint64
}

// part is a piece of a log: all that changed after from, up to to.
type part struct {
	Origin
	from, to      uint64
	length, floor uint64 // of the sender's log or replica
	data          []datum
}

// datum is one entry on its way.
type datum struct {
	service   naming.ServiceKey
	publisher string
	instance  *naming.Registration // see entry.instance
	lifecycle.Statement
	seq       uint64
	cause     consistency.Cause
	tombstone bool
	legacy    bool // it was read without stamps; see legacy.go
}

// datumSize is about what an entry takes in a message.
const datumSize = 100

// maxWords bounds the texts of a part that are written once and then referred to.
const maxWords = 1 << 14

// maxTime bounds the times that are believed: a clock could not go on from one far beyond.
const maxTime = 1 << 62

var (
	errTruncated = errors.New("message is truncated")
	errValue     = errors.New("message has a value out of range")
)

// codec writes values, or reads them in the same order, so that each format stands in one
// place. It changes no value that it writes. After an error it leaves values as they are.
type codec struct {
	b       []byte
	reading bool
	err     error
	words   map[string]uint64 // written texts
	texts   []string          // read ones

	// Of the last datum.
	time     naming.Stamp
	metadata naming.Metadata // if it had any
}

func writer(size int) *codec {
	return &codec{b: make([]byte, 0, size), words: make(map[string]uint64)}
}

func reader(b []byte) *codec { return &codec{b: b, reading: true} }

func (c *codec) fail(err error) {
	if c.err == nil {
		c.err = err
	}
	c.b = nil
}

func (c *codec) uint(v *uint64) {
	if !c.reading {
		c.b = binary.AppendUvarint(c.b, *v)
		return
	}
	x, n := binary.Uvarint(c.b)
	if n <= 0 {
		c.fail(errTruncated)
		return
	}
	*v, c.b = x, c.b[n:]
}

func (c *codec) uints(values ...*uint64) {
	for _, v := range values {
		c.uint(v)
	}
}

// count is the number of things that follow, each of which takes so many bytes at least.
func (c *codec) count(n, size int) int {
	v := uint64(n) //nolint:gosec // not negative
	c.uint(&v)
	if c.reading && v > uint64(len(c.b)/size) {
		c.fail(errTruncated)
		return 0
	}
	return int(v) //nolint:gosec // checked
}

// flags writes or reads booleans as the bits of one number, the first one lowest.
func (c *codec) flags(values ...*bool) {
	var v uint64
	for n, t := range values {
		if *t {
			v |= 1 << n
		}
	}
	c.uint(&v)
	for n := 0; c.reading && n < len(values); n++ {
		*values[n] = v&(1<<n) != 0
	}
}

func (c *codec) bytes(b *[]byte) {
	n := c.count(len(*b), 1)
	if !c.reading {
		c.b = append(c.b, *b...)
		return
	}
	*b, c.b = c.b[:n], c.b[n:]
}

// text is a text, or the number of an equal one before it. 0 stands before a new text, 1 for
// the empty one.
func (c *codec) text(s *string) {
	var n uint64
	if !c.reading {
		n = c.words[*s]
		if *s == "" {
			n = 1
		}
	}
	c.uint(&n)
	switch {
	case n > 1 && c.reading:
		if n-2 >= uint64(len(c.texts)) {
			c.fail(errValue)
			return
		}
		*s = c.texts[n-2]
	case n > 0 || c.err != nil:
	case c.reading:
		var b []byte
		c.bytes(&b)
		*s = string(b)
		if len(c.texts) < maxWords {
			c.texts = append(c.texts, *s)
		}
	default:
		c.count(len(*s), 1)
		c.b = append(c.b, *s...)
		if len(c.words) < maxWords {
			c.words[*s] = uint64(len(c.words)) + 2
		}
	}
}

// each is a list, of which each element takes so many bytes at least.
func each[T any](c *codec, list *[]T, size int, element func(*T)) {
	n := c.count(len(*list), size)
	if c.reading && n > 0 {
		*list = make([]T, n)
	}
	for n := range *list {
		element(&(*list)[n])
	}
}

// message is everything but the parts, which follow.
func (c *codec) message(m *Message) {
	c.uints(&m.from, &m.to, &m.number, &m.echo, &m.length, &m.floor, (*uint64)(&m.clock), &m.position, &m.live, &m.digest)
	hasStamps := true // without this flag, a node of 0.7.0 takes the sender for one of 0.6.0
	c.flags(&m.question, &m.overloaded, &m.guessed, &hasStamps)
	each(c, &m.statuses, 4, c.status)
	each(c, &m.requests, 3, func(r *request) {
		c.text(&r.Node)
		c.uints(&r.Boot, &r.from)
	})
	if m.clock >= maxTime {
		c.fail(errValue)
	}
}

// status has one number, which is the length of a log or its end.
func (c *codec) status(s *status) {
	number, ended := max(s.length, uint64(s.ended)), s.ended != 0
	c.text(&s.Node)
	c.uints(&s.Boot, &number)
	c.flags(&s.complete, &s.alive, &ended)
	switch {
	case !c.reading:
	case ended:
		s.ended = max(naming.Stamp(number), longAgo)
	default:
		s.length = number
	}
}

// part is the head of a part, and its data in their encoding.
func (c *codec) part(p *part, data *[]byte) {
	c.text(&p.Node)
	c.uints(&p.Boot, &p.from, &p.to, &p.length, &p.floor)
	c.bytes(data)
}

// datum is an entry in a part. last is the sequence number of the one before.
func (c *codec) datum(d *datum, last uint64) {
	i := d.instance
	plain, named := i.Weight == 1 || d.tombstone, i.ID != ""
	http := d.Kind == lifecycle.Heartbeat
	hasList := true // only a legacy entry may lack it
	same := !i.Metadata.IsZero() && i.Metadata.Equal(c.metadata)
	described := !i.Metadata.IsZero() && !same
	c.flags(&d.tombstone, &http, &i.Healthy, &i.Enabled, &i.Ephemeral, &plain, &named, &same, &described, &hasList,
		&i.SelfRegistered, &i.Unreachable)
	head, _ := headTime(&d.Statement)
	step, later, cause := d.seq-last, zigzag(uint64(*head-c.time)), uint64(d.cause)
	c.uints(&step, &later, &cause)
	d.seq, d.cause = last+step, consistency.Cause(cause) //nolint:gosec // unknown causes are possible
	c.time += naming.Stamp(unzigzag(later))
	for _, s := range [...]*string{&d.service.Namespace, &d.service.Group, &d.service.Name, &d.publisher, &i.Cluster, &i.IP} {
		c.text(s)
	}
	port, weight := uint64(i.Port), math.Float64bits(i.Weight) //nolint:gosec // not negative
	c.uint(&port)
	if !plain {
		c.uint(&weight)
	}
	if c.reading {
		i.Port, i.Weight = int(port&0xffff), math.Float64frombits(weight) //nolint:gosec // cut
	}
	if named {
		c.text(&i.ID)
	}
	switch {
	case described:
		c.pairs(&i.Metadata)
		c.metadata = i.Metadata
	case same && c.reading:
		i.Metadata = c.metadata
	}
	hasStamps := hasList && c.list(&d.Statement, c.time)
	if !hasStamps {
		d.Statement = legacyStatement(d, http, c.time)
		d.legacy = true
	}
	if step == 0 || d.seq < last || c.time >= maxTime || math.IsNaN(i.Weight) || math.IsInf(i.Weight, 0) {
		c.fail(errValue)
	}
}

func (c *codec) pairs(m *naming.Metadata) {
	n := c.count(m.Len(), 2)
	if !c.reading {
		for k, v := range m.All() {
			c.text(&k)
			c.text(&v)
		}
		return
	}
	pairs := make([]naming.Pair, n)
	for k := range pairs {
		c.text(&pairs[k].Key)
		c.text(&pairs[k].Value)
	}
	*m = naming.PackMetadata(pairs)
}

// encode returns a message without its parts. They are appended to it.
func (m *Message) encode() []byte {
	c := writer(128 + 24*len(m.statuses))
	c.b = append(c.b, messageVersion)
	c.message(m)
	return c.b
}

// Decode reads a message. It keeps nothing of b.
func Decode(b []byte) (*Message, error) {
	if len(b) == 0 {
		return nil, errTruncated
	}
	if b[0] != messageVersion {
		return nil, fmt.Errorf("message of format %d", b[0])
	}
	c, m := reader(b[1:]), new(Message)
	c.message(m)
	for len(c.b) > 0 {
		m.parts = append(m.parts, c.readPart())
	}
	return m, c.err
}

func (c *codec) readPart() (p part) {
	var data []byte
	c.texts = nil
	c.part(&p, &data)
	body := reader(data)
	p.data = make([]datum, 0, len(data)/datumSize)
	last := p.from
	for len(body.b) > 0 {
		d := datum{instance: &naming.Registration{Weight: 1}}
		body.datum(&d, last)
		p.data, last = append(p.data, d), d.seq
	}
	if body.err != nil {
		c.fail(body.err)
	}
	if p.Node == "" || p.from > p.to || last > p.to || p.to > p.length {
		c.fail(errValue)
	}
	return p
}
