package peers

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
)

// sharedErrors pairs the errors that nodes tell each other with their codes.
func sharedErrors() []struct {
	err  error
	code codes.Code
} {
	return []struct {
		err  error
		code codes.Code
	}{
		{consistency.ErrUnknownOutcome, codes.Aborted},
		{consistency.ErrNoLeader, codes.FailedPrecondition},
		{consistency.ErrReadOnly, codes.ResourceExhausted},
		{consistency.ErrNotReady, codes.OutOfRange},
		{consistency.ErrConflict, codes.AlreadyExists},
		{consistency.ErrClosed, codes.Unavailable},
	}
}

// statusOf gives an error the code by which callError recognises it.
func statusOf(err error) error {
	if _, ok := errors.AsType[*consistency.RedirectError](err); ok { // the caller finds the leader itself
		return status.Errorf(codes.FailedPrecondition, "%v: %v", consistency.ErrNoLeader, err)
	}
	if invalid, ok := errors.AsType[*naming.InvalidError](err); ok {
		whole, _ := json.Marshal(invalid) // it has only texts and numbers
		st, detailErr := status.New(codes.InvalidArgument, invalid.Text).WithDetails(&peerpb.Invalid{Json: whole})
		if detailErr != nil {
			return detailErr
		}
		return st.Err()
	}
	for _, e := range sharedErrors() {
		if errors.Is(err, e.err) {
			return status.Error(e.code, err.Error())
		}
	}
	return err
}

// peerError is one of the shared errors in the words of a peer.
type peerError struct {
	kind error
	text string
}

func (e *peerError) Error() string { return e.text }

func (e *peerError) Unwrap() error { return e.kind }

// callError is the reverse of statusOf, for an answer of the node.
func callError(node string, err error) error {
	code := status.Code(err)
	for _, detail := range status.Convert(err).Details() {
		if x, ok := detail.(*peerpb.Invalid); ok {
			if whole := new(naming.InvalidError); json.Unmarshal(x.GetJson(), whole) == nil {
				return whole
			}
		}
	}
	for _, e := range sharedErrors() {
		if code == e.code {
			return &peerError{kind: e.err, text: "node " + node + ": " + status.Convert(err).Message()}
		}
	}
	return fmt.Errorf("node %s: %w", node, err)
}

// faultOf is statusOf for one write of several.
func faultOf(err error) *peerpb.Fault {
	st := status.Convert(statusOf(err))
	f := &peerpb.Fault{Code: int32(st.Code()), Text: validText(st.Message())}
	for _, detail := range st.Details() {
		f.Invalid, _ = detail.(*peerpb.Invalid)
	}
	return f
}

// faultError is the reverse of faultOf.
func faultError(f *peerpb.Fault) error {
	st := status.New(codes.Code(f.GetCode()), f.GetText())
	if f.GetInvalid() != nil {
		if detailed, err := st.WithDetails(f.GetInvalid()); err == nil {
			return detailed.Err()
		}
	}
	return st.Err()
}

// validText replaces bytes that a protobuf message cannot carry.
func validText(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }
