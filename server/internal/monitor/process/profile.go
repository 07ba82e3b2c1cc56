package process

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/pprof"
	"runtime"
	"sync"
	"time"
)

// Profiles serves the profiles of this process under /debug/pprof/.
type Profiles struct {
	listener net.Listener
	http     *http.Server
}

// mutexFraction is the mutex profile fraction while profiles are served: one of so many
// contention events is recorded.
const mutexFraction = 100

// ListenForProfiles opens the port of the profiles.
func ListenForProfiles(address string) (*Profiles, error) {
	l, err := new(net.ListenConfig).Listen(context.Background(), "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("listen for profiles: %w; choose another --pprof", err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/cmdline", pprof.Cmdline)
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	return &Profiles{listener: l, http: &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}}, nil
}

// Run serves until ctx ends.
func (p *Profiles) Run(ctx context.Context) error {
	before := runtime.SetMutexProfileFraction(mutexFraction)
	defer runtime.SetMutexProfileFraction(before)
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { _ = p.http.Serve(p.listener) }) // ends with Close
	<-ctx.Done()
	return p.http.Close()
}

// Close closes the port.
func (p *Profiles) Close() error {
	if err := p.listener.Close(); !errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil
}
