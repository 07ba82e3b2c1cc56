package web

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"time"

	"rollcall/server/internal/access"
	"rollcall/server/internal/request/admission"
)

// discardTime bounds the reading of a refused body.
const discardTime = 2 * time.Second

// Size describes the largest body that a handler reads.
type Size struct {
	Limit  int64 // in bytes
	Upload bool  // see [admission.Claim]
}

// Expect declares the body of a request before it is read. known reports that the caller is authenticated.
// Without it, a body counts as a stranger's form of up to MaxForm bytes.
func Expect(r *http.Request, size Size, known bool) {
	if b := reservedOf(r); b != nil {
		b.size = size
		b.known = known
	}
}

// ExpectForm is [Expect] for a request that has not passed the gate, because its body may have the credentials.
// The caller is known if those in the header or the query are valid.
func ExpectForm(r *http.Request, size Size, knows func(context.Context, access.Credentials) bool) {
	b := reservedOf(r)
	if b == nil {
		return
	}
	b.size = size
	b.identify = func() bool {
		query, _ := ParseQuery(r) // the reader of the form reports an error
		return knows(r.Context(), Credentials(r, query, false))
	}
}

// knowsSender reports whether the caller is known, if necessary by the parameters at the beginning of the body.
func knowsSender(r *http.Request, first Params, knows func(context.Context, access.Credentials) bool) bool {
	b := reservedOf(r)
	if b != nil && b.known {
		return true
	}
	known := knows(r.Context(), Credentials(r, first, false))
	if b != nil {
		b.known = known
	}
	return known
}

// Idle tells the budget that a handler has read its body, and may now wait for long.
func Idle(r *http.Request) {
	if b := reservedOf(r); b != nil {
		b.reservation.Idle()
	}
}

type reservedKey struct{}

// reservedOf returns nil for a request whose body needs no reservation.
func reservedOf(r *http.Request) *reservedBody {
	if !mayBeLarge(r) {
		return nil
	}
	b, _ := r.Context().Value(reservedKey{}).(*reservedBody)
	return b
}

func mayBeLarge(r *http.Request) bool {
	return r.ContentLength < 0 || r.ContentLength > admission.FreeBytes
}

// serveReserved serves a request whose body reserves its memory at the first read, so that no handler can omit that.
// If the budget refuses, it replaces the handler's answer to the failed read.
func (t *router) serveReserved(w http.ResponseWriter, sent *http.Request, route *Route) {
	b := &reservedBody{
		ReadCloser: sent.Body, sent: sent, budget: t.budget, control: http.NewResponseController(w),
		size: Size{Limit: MaxForm},
	}
	defer func() { b.reservation.Release() }()
	r := sent.WithContext(context.WithValue(sent.Context(), reservedKey{}, b))
	r.Body = b
	t.serve(unlessRefused{w, b}, r, route)
	b.reservation.Release()
	b.discard()
	if b.refusal == nil {
		return
	}
	clear(w.Header())
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Connection", "close")
	w.Header().Set("Retry-After", strconv.Itoa(int(admission.RetryAfter.Seconds())))
	route.refuse(w, r, NewError(http.StatusServiceUnavailable, b.refusal.Error()))
}

// reservedBody is a body that is read within the budget.
type reservedBody struct {
	io.ReadCloser
	sent     *http.Request
	budget   *admission.Budget
	control  *http.ResponseController
	size     Size
	known    bool
	identify func() bool // sets known when a reservation needs it; nil: done, or not declared

	read        int64 // bytes
	ended       bool  // a read has failed, or reached the end
	reservation *admission.Reservation
	claim       admission.Claim // of the reservation; zero: none yet
	refusal     error           // of the budget
}

// Read fails with [admission.ErrNoMemory] or [admission.ErrTooSlow] if the budget refuses the body.
func (b *reservedBody) Read(p []byte) (int, error) {
	if b.refusal == nil && b.lacksMemory() {
		b.refusal = b.reserve()
	}
	if b.refusal != nil {
		return 0, b.refusal
	}
	n, err := b.reservation.Receive(func() (int, error) { return b.ReadCloser.Read(p) })
	b.read += int64(n)
	b.ended = err != nil
	if errors.Is(err, admission.ErrTooSlow) {
		b.refusal = err
	}
	return n, err
}

func (b *reservedBody) lacksMemory() bool {
	if b.claim.Bytes > 0 {
		return b.claim.Stranger && b.isKnown() // the body had the credentials
	}
	// Some clients send even a heartbeat without a length.
	return b.sent.ContentLength > 0 || b.read >= admission.FreeBytes
}

func (b *reservedBody) isKnown() bool {
	if b.identify != nil && !b.known {
		b.known = b.identify()
		b.identify = nil
	}
	return b.known
}

// reserve replaces the reservation. Only a stranger's is replaced, and by one of another pool, so no two requests
// wait for each other.
func (b *reservedBody) reserve() error {
	b.claim = admission.Claim{Bytes: b.size.Limit, Upload: b.size.Upload, Stranger: !b.isKnown()}
	if b.sent.ContentLength > 0 {
		b.claim.Bytes = min(b.claim.Bytes, b.sent.ContentLength)
	}
	next, err := b.budget.Reserve(b.sent.Context(), b.claim, func() { _ = b.control.SetReadDeadline(time.Now()) })
	b.reservation.Release()
	b.reservation = next
	return err
}

// discard reads the rest of a body, because many clients see no answer before they have sent all of it.
func (b *reservedBody) discard() {
	awaitsContinue := b.read == 0 && b.sent.Header.Get("Expect") != ""
	if awaitsContinue || b.ended {
		return
	}
	_ = b.control.SetReadDeadline(time.Now().Add(discardTime)) // the deadline of the port stays otherwise
	_, _ = io.CopyN(io.Discard, b.ReadCloser, b.size.Limit)
}

// unlessRefused drops an answer once the budget has refused the body.
type unlessRefused struct {
	http.ResponseWriter
	body *reservedBody
}

func (w unlessRefused) WriteHeader(status int) {
	w.body.reservation.Release() // a client that does not read its answer must not keep others waiting
	if w.body.refusal == nil {
		w.ResponseWriter.WriteHeader(status)
	}
}

func (w unlessRefused) Write(p []byte) (int, error) {
	if w.body.refusal != nil {
		return 0, w.body.refusal
	}
	return w.ResponseWriter.Write(p)
}

// Unwrap serves [http.ResponseController].
func (w unlessRefused) Unwrap() http.ResponseWriter { return w.ResponseWriter }
