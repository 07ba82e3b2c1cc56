package client

// redoState is the state machine of one registration, subscription or watch. It compares
// the state that the application wants with the state that the server is known to have
// over the current connection. It does no I/O and has no timers: each event returns the
// next step, which [redoService] carries out. The zero value wants nothing.
//
// Every change of the wanted state gets a revision, and a call is made for a revision. An
// answer that arrives after another change therefore only updates the known state of the
// server. Calls are numbered, so that the late answer to an abandoned call is not taken
// for the answer to its repetition.
type redoState struct {
	want        bool
	rev         uint64 // of the wanted state
	lastRev     uint64 // highest revision so far
	accepted    uint64 // revision that a server accepted last; 0: none
	server      serverState
	serverRev   uint64 // revision at the server while it is statePresent
	call        uint64 // number of the call in progress; 0: none
	lastCall    uint64
	callRev     uint64 // revision that the call in progress is made for
	registering bool   // the call in progress registers
	paused      bool   // a failed call is repeated after a pause
	online      bool
	closed      bool
}

// serverState is the state at the server, as far as the client knows it.
type serverState uint8

const (
	stateAbsent serverState = iota
	statePresent
	stateUnknown // a call or a connection ended without an answer
)

// step is the next action for an item.
type step uint8

const (
	stepNone step = iota
	stepRegister
	stepDeregister
	stepRemove // not wanted and not at the server: remove the item
	stepPause  // call retry after a pause that grows with each failure
)

// register follows a change by the application that needs a call.
func (s *redoState) register() step {
	s.want = true
	return s.changed()
}

// keep makes the item retry after a refusal instead of giving up. It is for items that started from local
// data: their call has returned already, so no caller would receive the error.
func (s *redoState) keep() { s.accepted = s.rev }

// deregister follows a deregistration by the application.
func (s *redoState) deregister() step {
	s.want, s.accepted = false, 0
	return s.changed()
}

func (s *redoState) changed() step {
	s.lastRev++
	s.rev = s.lastRev
	s.paused = false // a new request does not wait for the pause of an older one
	return s.next()
}

// connect follows a new connection. The server ties registrations to the connection, so
// everything is sent again, and an interrupted deregistration is completed.
func (s *redoState) connect() step {
	s.online, s.paused = true, false
	return s.next()
}

// disconnect follows the end of a connection. The server may have processed the call in
// progress.
func (s *redoState) disconnect() step {
	if s.server == statePresent || s.call != 0 {
		s.server = stateUnknown
	}
	s.online, s.call = false, 0
	return s.next()
}

// notFound follows a server's answer that it does not know the registration.
func (s *redoState) notFound() step {
	if s.call == 0 {
		s.server = stateAbsent
	}
	return s.next()
}

// resync repeats the call, because the client may have missed a change.
func (s *redoState) resync() step {
	if s.server == statePresent {
		s.server = stateUnknown
	}
	return s.next()
}

// succeeded follows the success of a call. It ignores abandoned calls.
func (s *redoState) succeeded(call uint64) step {
	if s.call != call || s.call == 0 {
		return stepNone
	}
	s.call = 0
	if s.registering {
		s.server, s.serverRev = statePresent, s.callRev
		if s.want { // else a later deregistration has cleared accepted
			s.accepted = s.callRev
		}
	} else {
		s.server = stateAbsent
	}
	return s.next()
}

// failed follows a call that may succeed later. The server may have processed it.
func (s *redoState) failed(call uint64) step {
	if s.call != call || s.call == 0 {
		return stepNone
	}
	s.call = 0
	s.server = stateUnknown
	return s.pause()
}

// refused follows a server's refusal of the content of a call, which changes nothing at
// the server. A revision that a server accepted before is tried again. A new one is given
// up: back reports that the accepted revision is wanted again or, without one, nothing.
func (s *redoState) refused(call uint64) (next step, back bool) {
	if s.call != call || s.call == 0 {
		return stepNone, false
	}
	s.call = 0
	switch {
	case !s.registering, s.want && s.callRev == s.accepted:
		return s.pause(), false
	case !s.want || s.callRev != s.rev: // the application has changed it again
		return s.next(), false
	case s.accepted != 0:
		s.rev = s.accepted
	default:
		s.want = false
	}
	return s.next(), true
}

func (s *redoState) pause() step {
	if s.closed || !s.online {
		return s.next()
	}
	s.paused = true
	return stepPause
}

// retry follows the end of the pause after a failure.
func (s *redoState) retry() step {
	s.paused = false
	return s.next()
}

// close ends the state machine: no event leads to a call after it.
func (s *redoState) close() step {
	s.closed, s.call, s.paused = true, 0, false
	return stepNone
}

// synced reports whether the server has the wanted state, at this revision or a later one.
func (s *redoState) synced(rev uint64) bool {
	if s.want {
		return s.server == statePresent && s.serverRev >= rev
	}
	return s.server == stateAbsent && s.call == 0
}

func (s *redoState) next() step {
	switch {
	case s.closed || s.call != 0:
		return stepNone
	case !s.want && s.server == stateAbsent:
		return stepRemove
	case !s.online || s.paused:
		return stepNone
	case s.want && (s.server != statePresent || s.serverRev != s.rev):
		s.begin(true)
		return stepRegister
	case !s.want:
		s.begin(false)
		return stepDeregister
	}
	return stepNone
}

func (s *redoState) begin(register bool) {
	s.lastCall++
	s.call, s.callRev, s.registering = s.lastCall, s.rev, register
}
