package web

import "net/http"

// consoleRequest is the value of the header X-Requested-With in each request of the console.
const consoleRequest = "rollcall-console"

// FromConsole reports whether the console has sent a request. Any caller can claim that.
func FromConsole(r *http.Request) bool { return r.Header.Get("X-Requested-With") == consoleRequest }

// withoutProxyPassword removes basic authentication from the requests of the console. The console never sends
// any, so the browser has added it for a proxy. It is no credential of a user, and no guess of a password.
func withoutProxyPassword(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if FromConsole(r) {
			if _, _, basic := r.BasicAuth(); basic {
				w, r = withoutChallenge{w}, r.Clone(r.Context())
				r.Header.Del("Authorization")
			}
		}
		next.ServeHTTP(w, r)
	})
}

// withoutChallenge sends status 403 instead of 401, after which a browser would forget the proxy's password
// and ask for it again. The console reads the code in the body.
type withoutChallenge struct{ http.ResponseWriter }

func (w withoutChallenge) WriteHeader(status int) {
	if status == http.StatusUnauthorized {
		status = http.StatusForbidden
		w.Header().Del("WWW-Authenticate")
	}
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap serves [http.ResponseController].
func (w withoutChallenge) Unwrap() http.ResponseWriter { return w.ResponseWriter }
