package agent

import (
	"strings"
	"time"
)

// SDK is the behavior of one version of an SDK.
type SDK struct {
	Tested          bool // it reads the short and the compressed form of messages
	UnescapedForms  bool // it does not escape the parameters of some HTTP requests
	NamesAsList     bool // it reads the names of all services as one list, and not by namespace
	MaxMessageBytes int  // the largest gRPC message that it accepts by default
	FirstList       FirstList
	// PushSpacing is set if it can call a subscriber in reverse order when two pushes follow each other sooner.
	PushSpacing time.Duration
	// IgnoresEmptyList is set if it acknowledges a list without instances, but by default keeps its previous one.
	IgnoresEmptyList bool
	// NeedsSubscription is set if every lookup fails while its subscription is refused, although it has a cached list.
	NeedsSubscription bool
	// ReportsChecksum is set if it answers the notice of a changed configuration with the checksum of its content.
	ReportsChecksum bool
	// KeepsNotices is set if it is known to act on every notice that it has acknowledged.
	KeepsNotices bool
	// ErasesNotices is set if it forgets the notices of all configurations that a listen response does not list.
	ErasesNotices bool
	// TrustsReads is set if it does not listen again to a changed configuration after it has read it.
	TrustsReads bool
	// RenewsListeners is set if it lists all its listeners again within every ListensWithin.
	RenewsListeners bool
	// FailsOnSecurityRequirements is set if it may be unable to decode that member of an agent card in A2A 1.0.
	FailsOnSecurityRequirements bool

	// PushesDelayQueries is set if it does not query a list for as long as UDP pushes keep it current.
	PushesDelayQueries bool

	Move Move
	// NeedsDismissal is set if it can lose listeners in a move, unless it was notified of all of them just before.
	NeedsDismissal bool
	// Rebalanced is set if a move is harmless enough to be made without an operator's request.
	Rebalanced bool
	// NeedsOtherServer is set if it ignores a request to reconnect while it knows only one server.
	NeedsOtherServer bool

	// ReconnectsTwice is set if it can run two reconnect loops in an outage. The slower one closes the connection of the
	// faster one, which loses what the SDK has registered there, and the listeners that it is reading.
	ReconnectsTwice bool
	// NoticesCloseWithin is set if it does not open a new connection at once when the other side closes the last one.
	NoticesCloseWithin time.Duration
	// After its connection has closed, it has a new one, has registered and subscribed again, and listens to its
	// configurations again within these times.
	ConnectsWithin, SubscribesWithin, ListensWithin time.Duration
	// ForgetsListeners is set if ListensWithin applies only to configurations of which it was notified just before
	// the connection closed. It listens to the others within [FullSyncInterval].
	ForgetsListeners bool
}

// FullSyncInterval is the longest time between two requests in which an SDK lists all its listeners.
const FullSyncInterval = 5*time.Minute + 10*time.Second

// Move is the way to send a client to another node.
type Move uint8

// The ways to move a client.
const (
	ByRequest         Move = iota // a ConnectResetRequest, after which the client takes its next address
	ByTargetedRequest             // the same with a target, which the client tries once
	ByClosing                     // the client ignores the request, or would try its target for ever
)

// FirstList is the way in which a new subscriber gets its first list. SDKs store the response and the pushes on
// different threads, so an older response can replace a newer push.
type FirstList uint8

// The ways to deliver a first list.
const (
	InResponse       FirstList = iota // as Nacos does
	NamelessResponse                  // by a push; the client does not store a response that names no service
	ResponseAfterAck                  // by a push; the client drops the response that follows, since it is not newer
)

// IsSDK reports whether an agent is named as those of the SDKs are, unlike that of a script or a browser.
func IsSDK(agent string) bool {
	name, _, _ := strings.Cut(agent, ":")
	return strings.HasSuffix(name, "-Client")
}

// Of returns the behavior of an agent, such as Nacos-Java-Client:v2.5.1. A version above the tested ones gets the
// values of the newest tested one with the same major version. Any other agent gets cautious values.
func Of(agent string) SDK {
	const s, mib = time.Second, 1 << 20
	name, text, _ := strings.Cut(agent, ":")
	v := parseVersion(text)
	switch name {
	case "Nacos-Java-Client": // Node.js reports v1.0.0
		sdk := SDK{
			Tested: v.in(version{1}, version{4}), ReportsChecksum: true, KeepsNotices: true, MaxMessageBytes: 10 * mib,
			NeedsDismissal: true, ConnectsWithin: 5 * s, SubscribesWithin: 5 * s, ListensWithin: 5 * s,
			NoticesCloseWithin: 2 * s, // a busy JVM needs over half a second to reconnect
		}
		sdk.FailsOnSecurityRequirements = v.in(version{3, 2}, version{3, 3, 2})
		if v.in(version{2, 0, 4}, version{4}) {
			sdk.FirstList, sdk.Move, sdk.Rebalanced = NamelessResponse, ByTargetedRequest, true
			sdk.NeedsSubscription = v.before(version{2, 5})
		}
		return sdk
	case "Nacos-Go-Client": // also our SDK over HTTP
		return SDK{
			Tested: v.in(version{1}, version{3}), ReportsChecksum: true, MaxMessageBytes: 10 * mib, UnescapedForms: true,
			FirstList: ResponseAfterAck, Move: ByClosing, ForgetsListeners: v.before(version{2, 3, 3}),
			IgnoresEmptyList: true, ErasesNotices: true, PushesDelayQueries: true, NeedsDismissal: true,
			ConnectsWithin: 5 * s, SubscribesWithin: 5 * s, ListensWithin: 6 * s,
		}
	case "Nacos-Python-Client":
		sdk := SDK{
			Tested:          v.in(version{0, 1}, version{1}) || v.in(version{2}, version{4}),
			ReportsChecksum: true, MaxMessageBytes: 4 * mib, FirstList: ResponseAfterAck, Move: ByClosing,
			IgnoresEmptyList: true, TrustsReads: true, NeedsDismissal: true, ReconnectsTwice: true,
			ConnectsWithin: 15 * s, SubscribesWithin: 45 * s, ListensWithin: 15 * s,
		}
		if v.before(version{3}) {
			sdk.NoticesCloseWithin = 15 * s
		}
		return sdk
	case "Nacos-Rust-Client":
		return SDK{
			Tested: v.in(version{0, 8}, version{1}), MaxMessageBytes: 4 * mib, Move: ByClosing, RenewsListeners: true,
			PushSpacing: 50 * time.Millisecond, ConnectsWithin: 25 * s, SubscribesWithin: 25 * s, ListensWithin: 70 * s,
			NoticesCloseWithin: 15 * s,
		}
	case "Rollcall-Go-Client":
		return SDK{
			Tested: true, ReportsChecksum: true, MaxMessageBytes: 256 * mib,
			Move: ByTargetedRequest, Rebalanced: true, NeedsOtherServer: true,
			ConnectsWithin: 5 * s, SubscribesWithin: 5 * s, ListensWithin: 5 * s,
		}
	case "Nacos-CSharp-Client":
		sdk := Of("")
		sdk.NoticesCloseWithin = 15 * s
		return sdk
	case "Nacos-Node-Client": // from version 3 on; it pauses for 1 s before its first attempt, and for 2 s before the next
		sdk := Of("")
		sdk.NoticesCloseWithin = 5 * s
		return sdk
	default: // including our command line
		return SDK{
			Tested: name == "Rollcall", NamesAsList: strings.HasPrefix(agent, "Nacos-DNS:v") && v.before(version{1, 0, 2}),
			MaxMessageBytes: 4 * mib, ConnectsWithin: 15 * s, SubscribesWithin: 15 * s, ListensWithin: 15 * s,
		}
	}
}

// OfLibrary returns the behavior of a client before its setup. library is as for [SwitchesTwice].
func OfLibrary(library string) SDK {
	if SwitchesTwice(library) {
		return Of("Nacos-Python-Client")
	}
	return Of("")
}

// SwitchesTwice reports whether the answer "unregistered" makes a client switch servers although it has just done so.
// The Python SDK then loses listeners, or its whole listening task. Such a request comes without a setup, so the
// client is known only by the user agent of its gRPC library.
func SwitchesTwice(library string) bool { return strings.Contains(library, "grpc-python") }

// QueuesSwitches reports whether a client queues a second switch of servers if its connection closes while it moves, or
// during a health check. The Java SDK then abandons its next connection with what it has registered there. library is
// as for [SwitchesTwice].
func QueuesSwitches(library string) bool { return strings.Contains(library, "grpc-java") }

// AppName returns the name that a client has reported for its application, or "" if that is the default of an SDK.
func AppName(reported string) string {
	if reported == "-" || strings.EqualFold(reported, "unknown") {
		return ""
	}
	return reported
}
