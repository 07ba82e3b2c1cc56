package access

// RefusedError says why a request is refused, in the words of Nacos that clients log.
type RefusedError struct {
	Text  string
	Known bool // the caller has logged in, and lacks the permission
	Busy  bool // the caller should try again
}

func (e *RefusedError) Error() string { return e.Text }

// The reasons for refusals.
var (
	errLogin     = &RefusedError{Text: "user not found!"}
	errToken     = &RefusedError{Text: "token invalid!"}
	errSignature = &RefusedError{Text: "Invalid signature"}
	errExpired   = &RefusedError{Text: "token expired!"}
	errRights    = &RefusedError{Text: "authorization failed!", Known: true}
	errBusy      = &RefusedError{Text: "too many passwords to check: try again", Busy: true}
	errGuesses   = &RefusedError{Text: "user not found! Too many wrong passwords came from this address: try again in a minute"}
	errLocal     = &RefusedError{Text: "user not found! Without a login, this machine may only use services and read the state of nodes: run `rollcall` where it can read the data folder of the server (--data-dir), or log in"}
	errNoUsers   = &RefusedError{Text: "user not found! This server has no users yet, and serves only its own machine without a login: " +
		"run `rollcall user add NAME` there, or start it with --anonymous write --anonymous-from ADDRESSES"}
)
