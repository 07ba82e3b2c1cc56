package client

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// play applies events by name and returns the steps that they led to. "late" is an
// answer to a call that was abandoned.
func play(t *testing.T, w *redoState, events string) string {
	t.Helper()
	names := map[step]string{
		stepNone: ".", stepRegister: "register", stepDeregister: "deregister", stepRemove: "remove", stepPause: "pause",
	}
	var steps []string
	for event := range strings.FieldsSeq(events) {
		var s step
		switch event {
		case "register":
			s = w.register()
		case "deregister":
			s = w.deregister()
		case "connect":
			s = w.connect()
		case "disconnect":
			s = w.disconnect()
		case "ok":
			s = w.succeeded(w.call)
		case "late":
			s = w.succeeded(w.lastCall)
		case "error":
			s = w.failed(w.call)
		case "refuse":
			s, _ = w.refused(w.call)
		case "timer":
			s = w.retry()
		case "lost":
			s = w.notFound()
		case "resync":
			s = w.resync()
		case "close":
			s = w.close()
		default:
			t.Fatalf("no event %q", event)
		}
		steps = append(steps, names[s])
	}
	return strings.Join(steps, " ")
}

func TestRedoState_Orders(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, events, steps string }{
		{"registered while connected", "connect register ok", "remove register ."},
		{"registered before there is a connection", "register connect ok", ". register ."},
		{"deregistered before there is a connection", "register deregister", ". remove"},
		{"deregistered", "connect register ok deregister ok", "remove register . deregister remove"},
		{"deregistered while the registration is in progress", "connect register deregister ok ok", "remove register . deregister remove"},
		{"registered again while the registration is in progress", "connect register register ok ok", "remove register . register ."},
		{"registered while the deregistration is in progress", "connect register ok deregister register ok ok", "remove register . deregister . register ."},
		{"replayed on the next connection", "connect register ok disconnect connect ok", "remove register . . register ."},
		{"replayed on each connection", "connect register ok disconnect connect ok disconnect connect ok", "remove register . . register . . register ."},
		{"interrupted registration", "connect register disconnect connect ok", "remove register . register ."},
		{"interrupted deregistration is completed", "connect register ok deregister disconnect connect ok", "remove register . deregister . deregister remove"},
		{"deregistered while disconnected", "connect register ok disconnect deregister connect ok", "remove register . . . deregister remove"},
		{"deregistered while the outcome of a registration is unknown", "connect register disconnect deregister connect ok", "remove register . . deregister remove"},
		{"deregistered and registered while disconnected", "connect register ok disconnect deregister register connect ok", "remove register . . . . register ."},
		{"late answer of the previous connection", "connect register disconnect late connect ok", "remove register . . register ."},
		{"error, then again", "connect register error timer ok", "remove register pause register ."},
		{"error of a deregistration, then again", "connect register ok deregister error timer ok", "remove register . deregister pause deregister remove"},
		{"error after another change", "connect register deregister error timer ok", "remove register . pause deregister remove"},
		{"a new request does not wait for the pause", "connect register error register ok timer", "remove register pause register . ."},
		{"pause ends with the connection", "connect register error disconnect connect ok timer", "remove register pause . register . ."},
		{"refused at first", "connect register refuse", "remove register remove"},
		{"after a refused change, the accepted registration remains", "connect register ok register refuse", "remove register . register ."},
		{"refused when replayed: tried again", "connect register ok disconnect connect refuse timer ok", "remove register . . register pause register ."},
		{"refused while deregistered", "connect register deregister refuse", "remove register . remove"},
		{"refused change before a repetition restores the accepted one", "connect register ok disconnect register connect refuse ok", "remove register . . . register register ."},
		{"refused while a newer one is pending", "connect register register refuse ok", "remove register . register ."},
		{"refused deregistration is tried again", "connect register ok deregister refuse timer ok", "remove register . deregister pause deregister remove"},
		{"lost by the server", "connect register ok lost ok", "remove register . register ."},
		{"resynced", "connect register ok resync ok", "remove register . register ."},
		{"resynced during a call", "connect register resync ok", "remove register . ."},
		{"closed while registered", "connect register ok close deregister connect", "remove register . . . ."},
		{"closed while a call is in progress", "connect register close late disconnect", "remove register . . ."},
		{"closed while paused", "connect register error close timer", "remove register pause . ."},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Equal(t, c.steps, play(t, new(redoState), c.events))
		})
	}
}

// model is a redoState with a server that keeps registrations for as long as the connection.
type model struct {
	w       redoState
	next    step
	holds   bool   // the server, on this connection
	holdsAt uint64 // the revision that it holds
	want    bool   // what the application may expect
	wantRev uint64
	good    uint64 // the revision accepted last, 0: none
	calls   int
}

func (m *model) do(s step) {
	if s == stepRegister || s == stepDeregister {
		m.calls++
	}
	m.next = s
}

// serve lets the server carry out the call that is in progress.
func (m *model) serve() {
	if m.w.call == 0 {
		return
	}
	m.holds, m.holdsAt = m.w.registering, m.w.callRev
}

func (m *model) accept() {
	if m.w.registering && m.want {
		m.good = m.w.callRev
	}
}

// apply plays one of the events that can happen in this state; false: it cannot.
func (m *model) apply(event byte) bool {
	call := m.w.call
	switch event {
	case 'r':
		m.do(m.w.register())
		m.want, m.wantRev = true, m.w.rev
	case 'd':
		m.do(m.w.deregister())
		m.want, m.wantRev, m.good = false, m.w.rev, 0
	case 'c':
		if m.w.online {
			return false
		}
		m.do(m.w.connect())
	case 'x', 'X': // X: the call in progress was carried out, its answer was lost
		if !m.w.online || event == 'X' && call == 0 {
			return false
		}
		m.holds = false
		m.do(m.w.disconnect())
	case 'o':
		if call == 0 {
			return false
		}
		m.serve()
		m.accept()
		m.do(m.w.succeeded(call))
	case 'e', 'E': // E: it was carried out, the answer was lost
		if call == 0 {
			return false
		}
		if event == 'E' {
			m.serve()
		}
		m.do(m.w.failed(call))
	case 'n':
		if call == 0 {
			return false
		}
		fresh := m.w.registering && m.want && m.w.callRev == m.wantRev && m.w.callRev != m.good
		next, back := m.w.refused(call)
		if back != fresh {
			panic(fmt.Sprintf("went back: %t, want %t", back, fresh))
		}
		if back {
			if m.wantRev = m.good; m.good == 0 {
				m.want = false
			}
		}
		m.do(next)
	case 't':
		if !m.w.paused {
			return false
		}
		m.do(m.w.retry())
	}
	return true
}

// converge lets all further calls succeed.
func (m *model) converge() {
	if !m.w.online {
		m.apply('c')
	}
	for range 10 {
		if !m.apply('t') && !m.apply('o') {
			return
		}
	}
}

// After every order of events up to a length, the server gets the wanted state without superfluous
// calls, and there are no calls after close.
func TestRedoState_EveryOrderConverges(t *testing.T) {
	t.Parallel()
	const events, length = "rdcxXoeEnt", 9
	count := 0
	var walk func(m model, path string)
	walk = func(m model, path string) {
		count++
		end := m
		end.converge()
		if end.holds != end.want || end.want && (end.holdsAt != end.wantRev || !end.w.synced(end.wantRev)) {
			t.Fatalf("%s: the server holds %t (revision %d), wanted is %t (revision %d)", path, end.holds, end.holdsAt, end.want, end.wantRev)
		}
		if calls := end.calls; end.apply('t') || end.apply('o') || end.calls != calls {
			t.Fatalf("%s: more calls than needed", path)
		}
		if !end.want && path != "" && end.next != stepRemove {
			t.Fatalf("%s: the item is not removed", path)
		}
		closed := m
		closed.w.close()
		for _, e := range []byte("rdcxt") {
			calls := closed.calls
			closed.apply(e)
			if closed.calls != calls {
				t.Fatalf("%s: a call after close and %c", path, e)
			}
		}
		if len(path) == length {
			return
		}
		for _, e := range []byte(events) {
			if next := m; next.apply(e) {
				walk(next, path+string(e))
			}
		}
	}
	walk(model{}, "")
	t.Logf("%d orders", count)
}
