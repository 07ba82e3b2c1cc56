package dnsapi

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"net"
	"net/netip"

	"github.com/miekg/dns"

	"rollcall/internal/protocol/traffic"
	"rollcall/naming"
)

// rowsOf is the key of a list's encoding for one type of record. The encoding has one row of fixed size for
// each record: an address, or for SRV the index of the instance and its weight.
type rowsOf uint16

const srvRow = 4 + 2

// minRecord is the size of the smallest record in a message: A with a compressed name.
const minRecord = 16

// addressRows returns the different addresses with a size.
func addressRows(list *naming.ServiceInfo, size int) (rows []byte) {
	seen := make(map[netip.Addr]bool)
	for _, i := range list.Hosts {
		if a, ok := addressOf(i.IP); ok && traffic.Receives(i) && a.BitLen() == 8*size && !seen[a] {
			seen[a] = true
			rows = append(rows, a.AsSlice()...)
		}
	}
	return rows
}

// srvRows returns the different pairs of target and port. The largest weight becomes 65535 and the others
// keep their proportion: weights have fractions, and HAProxy ignores the lower eight bits.
func srvRows(list *naming.ServiceInfo) (rows []byte) {
	type endpoint struct {
		target string
		port   int
	}
	heaviest, largest := make(map[endpoint]int), 0.0
	for n, i := range list.Hosts {
		target, _ := targetOf(i.IP)
		if !traffic.Receives(i) || pathOf(target) == "" {
			continue
		}
		if o, ok := heaviest[endpoint{target, i.Port}]; !ok || list.Hosts[o].Weight < i.Weight {
			heaviest[endpoint{target, i.Port}] = n
		}
		largest = max(largest, i.Weight)
	}
	for _, n := range heaviest {
		rows = binary.BigEndian.AppendUint32(rows, uint32(n))
		rows = binary.BigEndian.AppendUint16(rows, uint16(max(1, math.Round(list.Hosts[n].Weight/largest*math.MaxUint16))))
	}
	return rows
}

// sample returns up to limit rows of a size, chosen and ordered at random.
func sample(rows []byte, size, limit int) [][]byte {
	order := rand.Perm(len(rows) / size)
	out := make([][]byte, min(len(order), limit))
	for n := range out {
		out[n] = rows[order[n]*size:][:size]
	}
	return out
}

// addInstances answers a question from a list. It stops after more records than size bytes can hold.
func (s *Server) addInstances(m *dns.Msg, list *naming.ServiceInfo, size int) {
	q, limit := m.Question[0], size/minRecord+1
	switch q.Qtype {
	case dns.TypeA, dns.TypeAAAA:
		width := net.IPv4len
		if q.Qtype == dns.TypeAAAA {
			width = net.IPv6len
		}
		rows := naming.Encoded(list, rowsOf(q.Qtype), func(l *naming.ServiceInfo) []byte { return addressRows(l, width) })
		for _, ip := range sample(rows, width, limit) {
			m.Answer = append(m.Answer, s.addressRecord(q.Name, ip))
		}
	case dns.TypeSRV:
		seen := make(map[netip.Addr]bool)
		for _, row := range sample(naming.Encoded(list, rowsOf(q.Qtype), srvRows), srvRow, limit) {
			i := list.Hosts[binary.BigEndian.Uint32(row)]
			target, a := targetOf(i.IP)
			m.Answer = append(m.Answer, &dns.SRV{
				Hdr: header(q.Name, dns.TypeSRV, s.ttl), Priority: 1, Weight: binary.BigEndian.Uint16(row[4:]), Port: uint16(i.Port), Target: target,
			})
			if a.IsValid() && !seen[a] {
				seen[a] = true
				m.Extra = append(m.Extra, s.addressRecord(target, a.AsSlice()))
			}
		}
	}
}

// addAddress answers a question for a name that has one address.
func (s *Server) addAddress(m *dns.Msg, a netip.Addr) {
	if q := m.Question[0]; q.Qtype == dns.TypeA && a.Is4() || q.Qtype == dns.TypeAAAA && a.Is6() {
		m.Answer = append(m.Answer, s.addressRecord(q.Name, a.AsSlice()))
	}
}

func (s *Server) addressRecord(name string, ip net.IP) dns.RR {
	if len(ip) == net.IPv4len {
		return &dns.A{Hdr: header(name, dns.TypeA, s.ttl), A: ip}
	}
	return &dns.AAAA{Hdr: header(name, dns.TypeAAAA, s.ttl), AAAA: ip}
}

// soa returns the record that limits the caching of negative answers to a second. Its serial and
// other times are for secondary servers, which the zone cannot have.
func (s *Server) soa() dns.RR {
	ttl := min(s.ttl, 1)
	return &dns.SOA{
		Hdr: header(Zone, dns.TypeSOA, ttl), Ns: nameServer, Mbox: "hostmaster." + Zone,
		Serial: 1, Refresh: 3600, Retry: 600, Expire: 86400, Minttl: ttl,
	}
}

func header(name string, kind uint16, ttl uint32) dns.RR_Header {
	return dns.RR_Header{Name: name, Rrtype: kind, Class: dns.ClassINET, Ttl: ttl}
}
