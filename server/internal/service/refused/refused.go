package refused

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strings"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/access"
)

// Kinds returns the kinds of refusals, the warnings first.
func Kinds() [4]*problem.Kind {
	return [...]*problem.Kind{
		problem.RegistrationInvalid, problem.RegistrationOverLimit, problem.RegistrationFailed, problem.RegistrationDenied,
	}
}

// Any reports whether this node has a refusal. It takes no lock.
func Any(log *problem.Reporter) bool {
	kinds := Kinds()
	return slices.ContainsFunc(kinds[:], func(k *problem.Kind) bool { return k.Present(log) })
}

// Registration is a request, as far as it can be read.
type Registration struct {
	Service     naming.ServiceKey
	Instance    string // see [Address]
	From, Agent string // of the client; From is host:port
	Connection  string // empty over HTTP
	Replaces    bool   // it replaces all instances of the connection in the service
}

// Address returns the address of an instance; it is empty unless both parts are valid.
func Address(ip, port string) string {
	number, err := naming.ParsePort(port)
	if err != nil || naming.CheckIP(ip) != nil {
		return ""
	}
	return naming.Address(ip, number)
}

func (r Registration) client() string {
	ip, _, _ := net.SplitHostPort(r.From)
	return ip
}

// subject identifies a registration by its instance, or else by its client.
func (r Registration) subject() problem.Subject {
	if r.Replaces || r.Instance == "" {
		return problem.Subject{Key: r.Service, Source: r.Connection + " " + r.client()}
	}
	return problem.Subject{Key: r.Service, Source: r.Connection + " " + r.Instance}
}

// Report reports the error of a registration. For a [*naming.InvalidError] it calls allow: a request can fail
// before the permission for its service is checked, and must not raise a warning without it.
func (r Registration) Report(log *problem.Reporter, err error, allow func(naming.ServiceKey) error) {
	if _, invalid := errors.AsType[*naming.InvalidError](err); invalid {
		err = cmp.Or(allow(r.Service), err)
	}
	kind, about := kindOf(err), r.subject()
	if kind == nil {
		return
	}
	for _, earlier := range Kinds() {
		if earlier != kind && !kind.Notice { // a stranger must not end a warning
			earlier.Set(log, about, nil)
		}
	}
	report := kind.Set
	if r.Connection == "" {
		report = kind.Seen
	}
	report(log, about, err, "namespace", r.Service.Namespace, "group", r.Service.Group, "service", r.Service.Name,
		"instance", r.Instance, "client", r.client(), "agent", naming.Clip(r.Agent))
}

// kindOf returns nil if the node is starting or stopping, or the registration may have succeeded.
func kindOf(err error) *problem.Kind {
	invalid, isInvalid := errors.AsType[*naming.InvalidError](err)
	why, denied := access.Refused(err)
	switch {
	case isInvalid && invalid.Rule == naming.RuleQuota:
		return problem.RegistrationOverLimit
	case isInvalid:
		return problem.RegistrationInvalid
	case denied && !why.Busy:
		return problem.RegistrationDenied
	case errors.Is(err, access.ErrStarting), errors.Is(err, consistency.ErrNotReady),
		errors.Is(err, consistency.ErrClosed), errors.Is(err, consistency.ErrUnknownOutcome), errors.Is(err, context.Canceled):
		return nil
	}
	return problem.RegistrationFailed
}

// End ends the refusal of a registration, and that of its client's attempt with an invalid address.
func (r Registration) End(log *problem.Reporter) {
	end(log, r.subject())
	r.Instance = ""
	end(log, r.subject())
}

func end(log *problem.Reporter, about problem.Subject) {
	for _, k := range Kinds() {
		k.Set(log, about, nil)
	}
}

// EndConnection ends the refusals of a connection. It visits those of all others too.
func EndConnection(log *problem.Reporter, id string) {
	prefix := id + " "
	for _, k := range Kinds() {
		k.EndIf(log, func(about problem.Subject) bool { return strings.HasPrefix(about.Source, prefix) })
	}
}

// Watcher returns a receiver of the stores' changes. It ends the refusal of an HTTP client whose next attempt has
// succeeded at another node.
func Watcher(log *problem.Reporter) func(consistency.Change) {
	return func(c consistency.Change) {
		if c.After != nil && (c.Before == nil || c.Cause == consistency.CauseRegistered) && Any(log) {
			end(log, Registration{Service: c.Service, Instance: c.Instance.Address()}.subject())
		}
	}
}
