package dnsapi

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/miekg/dns"
	"golang.org/x/net/dns/dnsmessage"

	"rollcall/naming"
	"rollcall/server/internal/request/panics"
)

const (
	headerSize = 12
	maxRequest = 4096 // bytes that are read of a request, over UDP and TCP
	// maxDatagram limits answers over UDP, whatever a client offers. It fits the smallest MTU of IPv6, because many
	// networks drop fragments (RFC 9715).
	maxDatagram = 1232
)

// respond returns the answer to a packet; nil if it gets none.
func (s *Server) respond(packet []byte, overTCP bool) (out []byte) {
	defer func() {
		if fault := recover(); fault != nil {
			panics.Log(s.log, panics.Recovered(fault))
		}
	}()
	const responseBit = 0x80
	if len(packet) < headerSize || packet[2]&responseBit != 0 { // two servers would answer each other for ever
		s.metrics.ignored.Inc()
		return nil
	}
	m := s.reply(packet, overTCP)
	out, err := m.Pack()
	if err != nil {
		s.log.Debug("cannot encode an answer", "err", err)
		s.metrics.ignored.Inc()
		return nil
	}
	s.metrics.answered(m)
	return out
}

// reply returns the answer to a packet with the header of a request.
func (s *Server) reply(packet []byte, overTCP bool) *dns.Msg {
	var request dns.Msg
	malformed := request.Unpack(packet) != nil || binary.BigEndian.Uint16(packet[4:]) != 1 || len(request.Question) != 1 ||
		request.Question[0].Qclass == 0 // Unpack accepts a question that ends early
	if malformed {
		request.Question = nil
	}
	m := new(dns.Msg).SetReply(&request)
	size, offers := dns.MinMsgSize, offersOf(packet)
	if len(offers) > 0 {
		size = min(max(size, int(offers[0].UDPSize())), maxDatagram)
		m.SetEdns0(maxDatagram, offers[0].Do())
	}
	if overTCP {
		size = dns.MaxMsgSize
	}
	switch {
	case request.Opcode != dns.OpcodeQuery:
		m.Rcode = dns.RcodeNotImplemented
	case malformed || len(offers) > 1:
		m.Rcode = dns.RcodeFormatError
	case len(offers) > 0 && offers[0].Version() != 0:
		m.Rcode = dns.RcodeBadVers
	default:
		s.answer(m, size)
	}
	records := len(m.Answer) + len(m.Ns)
	m.Truncate(size)
	m.Truncated = len(m.Answer)+len(m.Ns) < records // missing additional records do not count (RFC 2181 9)
	m.Compress = true
	return m
}

// offersOf returns the OPT records of a request, without their options. It also finds them in a packet that
// [dns.Msg.Unpack] refuses, because an error without OPT tells the client that the server has no EDNS (RFC 6891 7).
func offersOf(packet []byte) (offers []dns.OPT) {
	var p dnsmessage.Parser
	_, err := p.Start(packet)
	err = cmp.Or(err, p.SkipAllQuestions(), p.SkipAllAnswers(), p.SkipAllAuthorities())
	for ; err == nil; err = p.SkipAdditional() {
		h, err := p.AdditionalHeader()
		if err != nil {
			break
		}
		if h.Type == dnsmessage.TypeOPT {
			offers = append(offers, dns.OPT{Hdr: dns.RR_Header{Class: uint16(h.Class), Ttl: h.TTL}})
		}
	}
	return offers
}

// answer fills in the answer to a well-formed question.
func (s *Server) answer(m *dns.Msg, size int) {
	q := m.Question[0]
	path := pathOf(q.Name)
	switch {
	case !strings.HasPrefix(path, Zone), q.Qclass != dns.ClassINET, q.Qtype == dns.TypeAXFR, q.Qtype == dns.TypeIXFR:
		m.Rcode = dns.RcodeRefused
	case q.Qtype == dns.TypeANY:
		m.Rcode = dns.RcodeNotImplemented
	case path == Zone && q.Qtype == dns.TypeSOA:
		m.Answer = append(m.Answer, s.soa())
	case path == Zone && q.Qtype == dns.TypeNS:
		m.Answer = append(m.Answer, &dns.NS{Hdr: header(Zone, dns.TypeNS, s.ttl), Ns: nameServer})
	case path == pathLong:
		s.addAddress(m, s.self)
	case path == Zone, structural(path):
	case strings.HasPrefix(path, pathAddress):
		if a, ok := addressAt(path); ok {
			s.addAddress(m, a)
		} else {
			m.Rcode = dns.RcodeNameError
		}
	default:
		s.answerForService(m, path, size)
	}
	m.Authoritative = m.Rcode == dns.RcodeSuccess || m.Rcode == dns.RcodeNameError
	if m.Authoritative && len(m.Answer) == 0 {
		m.Ns = append(m.Ns, s.soa())
	}
}

func (s *Server) answerForService(m *dns.Msg, path string, size int) {
	if !s.ready() {
		fail(m, dns.ExtendedErrorCodeNotReady, "this node is starting")
		return
	}
	services, exists := s.index.find(path)
	if len(services) > 1 {
		services = slices.DeleteFunc(services, func(k naming.ServiceKey) bool { return !s.registry.Populated(k) })
	}
	list := new(naming.ServiceInfo)
	if len(services) == 1 {
		list = s.registry.ServiceInfo(services[0], naming.Filter{})
	}
	switch {
	case len(services) > 1:
		fail(m, dns.ExtendedErrorCodeOther, "several services have this name: see the log of the node")
	case len(services) == 0 && exists:
	case s.registry.Withholds(list):
		fail(m, dns.ExtendedErrorCodeNotReady, "this node has lost its data and may lack services")
	case len(services) == 1:
		s.addInstances(m, list, size)
	case !s.hasLeader():
		fail(m, dns.ExtendedErrorCodeNotReady, "this node has no leader and may lack services")
	default:
		m.Rcode = dns.RcodeNameError
	}
}

// fail answers SERVFAIL, after which only some resolvers ask another node. Clients with EDNS get the reason (RFC 8914).
func fail(m *dns.Msg, code uint16, reason string) {
	m.Rcode = dns.RcodeServerFailure
	if opt := m.IsEdns0(); opt != nil {
		opt.Option = append(opt.Option, &dns.EDNS0_EDE{InfoCode: code, ExtraText: reason})
	}
}
