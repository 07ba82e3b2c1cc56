package access

import "rollcall/api"

// Reason says why a request is refused.
type Reason uint8

// The reasons. Zero stands for any other.
const (
	ReasonLogin     Reason = iota + 1 // no login, or a wrong name or password
	ReasonAddress                     // the same, and the text names a rule for the caller's address
	ReasonToken                       // malformed or revoked token
	ReasonSignature                   // token of another cluster
	ReasonExpired                     // expired token
	ReasonRights                      // missing permission
	ReasonUnbound                     // an identity of a provider has no role
	ReasonProvider                    // invalid token or callback of a provider; with Busy, the provider is unavailable
	ReasonLost                        // the answer depends on data that is lost or may be outdated; always with Busy
)

// RefusedError is returned for a caller that may not make a request.
type RefusedError struct {
	Reason Reason
	Text   string // for people, with the next step
	Known  bool   // the caller has logged in, and lacks the permission
	Busy   bool   // the caller should try again

	Identity *api.ProviderIdentity // with ReasonUnbound
}

func (e *RefusedError) Error() string { return e.Text }

// Is makes each refusal for a missing permission match errRights, whichever permission it names.
func (e *RefusedError) Is(target error) bool { return e.Reason == ReasonRights && target == errRights }

// The refusals.
var (
	errLogin     = &RefusedError{Reason: ReasonLogin, Text: "the credentials are missing, wrong or expired"}
	errToken     = &RefusedError{Reason: ReasonToken, Text: "the token is not valid: log in again"}
	errSignature = &RefusedError{Reason: ReasonSignature, Text: "the token has no signature of this cluster: log in again"}
	errExpired   = &RefusedError{Reason: ReasonExpired, Text: "the token has expired: log in again"}
	errRights    = &RefusedError{Reason: ReasonRights, Text: "no role of this user allows the request", Known: true}
	errBusy      = &RefusedError{Text: "too many passwords to check: try again", Busy: true}
	errGuesses   = &RefusedError{Reason: ReasonAddress, Text: "Too many wrong passwords came from this address: try again in a minute"}
	errLocal     = &RefusedError{Reason: ReasonAddress, Text: "Without credentials, this machine may only use services and read the state of nodes: run `rollcall` where it can read the data directory of the server (--data-dir), or log in"}
	errProxied   = &RefusedError{Reason: ReasonAddress, Text: "This server has no users yet, and a caller behind a proxy or a sidecar, or at an address in --trusted-proxies, needs credentials: run `rollcall user add NAME --role admin` on the machine of the server"}
	errNoUsers   = &RefusedError{Reason: ReasonAddress, Text: "This server has no users yet, and serves only its own machine without credentials: " +
		"run `rollcall user add NAME` there, or start it with --anonymous write --anonymous-from ADDRESSES"}
	errNotLocal = &RefusedError{Reason: ReasonAddress, Text: "Loopback entries of --anonymous-from do not apply behind a proxy or a sidecar: " +
		"log in, or add the proxy to --trusted-proxies and the networks of its clients to --anonymous-from"}
	errHost = &RefusedError{Reason: ReasonAddress, Text: "Without credentials, the header Host must be an IP address or a name without dots, " +
		"and the request must not come from a page of another site: call the server as localhost or by its address, or log in"}
	errDisputed = &RefusedError{Reason: ReasonAddress, Text: "The headers X-Forwarded-For and X-Real-IP name different clients: " +
		"log in, or start the server with the header that its proxy sets in --client-address-header"}
	errUnidentified = &RefusedError{Reason: ReasonAddress, Text: "This connection comes from an address in --trusted-proxies, " +
		"and names no client by the PROXY protocol, which --proxy-protocol requires: turn it on in the proxy, or connect from another address"}
	errOperator = &RefusedError{Reason: ReasonAddress, Text: "The file operator-token is not valid through a proxy: call the node directly, or log in"}

	errLost = &RefusedError{Reason: ReasonLost, Busy: true, Text: "this node has lost its data and waits for a restore: " +
		"run `rollcall status --data-dir DIR` on its machine, or see docs/operate/failures.md#lost-data"}
	errStale = &RefusedError{Reason: ReasonLost, Busy: true, Text: "this node has not caught up with a leader since its start, " +
		"so its users and configurations may be outdated: use another node, or run `rollcall status --data-dir DIR` on its machine"}
	errClosed = &RefusedError{Reason: ReasonAddress, Text: "This server has had users or has lost its data, " +
		"so every caller needs credentials: run `rollcall user add NAME --role admin --data-dir DIR` on its machine, " +
		"or start it with --anonymous write"}

	errWithdrawn = &RefusedError{Reason: ReasonToken, Text: "the token's key or issuer is withdrawn: get a new token"}

	errSecretExpired = &RefusedError{Reason: ReasonExpired, Text: "the token of this application has expired: " +
		"ask an administrator for a new one, see `rollcall token add`"}
	errWorkloadExpired = &RefusedError{Reason: ReasonExpired, Text: "the token has expired: get a new one from its issuer"}
	errProviderDown    = &RefusedError{Reason: ReasonProvider, Busy: true, Text: "the identity provider is unavailable: try again. The log of the node has the cause"}
)
