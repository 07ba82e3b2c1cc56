package web

import (
	"context"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem"
	"rollcall/server/internal/access"
)

const wait = 20 * time.Second

// open returns a server on the loopback that is not started.
func open(t *testing.T, timeout time.Duration, routes ...Route) *Server {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	return New(Config{ShutdownTimeout: timeout}, l, problem.NewReporter(nil), FrontEnd{Routes: routes})
}

// get asks for /slow and reads the answer to its end.
func get(s *Server) error {
	req, err := http.NewRequestWithContext(context.Background(), http.MethodGet, "http://"+s.listener.Addr().String()+"/slow", nil)
	if err != nil {
		return err
	}
	resp, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, err = io.ReadAll(resp.Body)
	return err
}

func TestServer_CloseLetsRequestsFinishForABoundedTime(t *testing.T) {
	for name, c := range map[string]struct {
		timeout           time.Duration
		ends, uncancelled bool
	}{
		"it ends":                  {wait, true, false},
		"its context ends":         {50 * time.Millisecond, false, false},
		"its connection is closed": {50 * time.Millisecond, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			began, release := make(chan struct{}), make(chan struct{})
			s := open(t, c.timeout, Route{Method: "GET", Path: "/slow", Permission: access.Open, Serve: func(w http.ResponseWriter, r *http.Request) {
				close(began)
				<-Closing(r)
				over := r.Context().Done()
				if c.uncancelled {
					over = nil
				}
				select {
				case <-release:
				case <-over:
				}
				_, _ = io.WriteString(w, "late")
			}})
			ctx, stop := context.WithCancel(t.Context())
			closed := make(chan error, 1)
			go func() { closed <- s.Run(ctx, time.Now) }()
			answered := make(chan error, 1)
			go func() { answered <- get(s) }()
			<-began
			stop()
			if !c.ends {
				require.NoError(t, <-closed)
				err := <-answered
				require.Equal(t, c.uncancelled, err != nil, err)
				close(release)
				return
			}
			select {
			case err := <-closed:
				t.Errorf("it did not wait: %v", err)
			case <-time.After(20 * time.Millisecond):
			}
			close(release)
			require.NoError(t, <-answered)
			require.NoError(t, <-closed)
		})
	}
}

func TestRouter_RefusesARouteWithoutPermissionOrTwice(t *testing.T) {
	valid := FrontEnd{Routes: []Route{{Method: "GET", Path: "/a", Permission: access.Open}}}
	require.NotPanics(t, func() { newRouter([]FrontEnd{valid}, nil) })
	require.Panics(t, func() { newRouter([]FrontEnd{valid, valid}, nil) })
	require.Panics(t, func() { newRouter([]FrontEnd{{Routes: []Route{{Method: "GET", Path: "/a"}}}}, nil) })
}
