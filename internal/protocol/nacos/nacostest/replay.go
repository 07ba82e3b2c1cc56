package nacostest

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	"rollcall/internal/wire"
)

// Server answers as one version of Nacos did.
type Server struct {
	URL, Version string

	t        *testing.T
	recorder *recorder // nil: it replays

	mu      sync.Mutex
	answers map[string]string // status and body, by request
	writes  int
	sent    string
}

// Run runs a subtest for each version.
func Run(t *testing.T, test func(*testing.T, *Server)) {
	t.Helper()
	RunWith(t, []string{"2.2.3", "2.5.1", "3.0.3", "3.3.2"}, test)
}

// RunWith runs a subtest for each of some versions. A suffix can tell the settings of the server.
func RunWith(t *testing.T, versions []string, test func(*testing.T, *Server)) {
	t.Helper()
	record := strings.Fields(os.Getenv("ROLLCALL_RECORD"))
	if len(record) > 0 {
		require.Len(t, record, 3, "ROLLCALL_RECORD has a version, an address and a token")
		versions = slices.DeleteFunc(slices.Clone(versions), func(version string) bool { return version != record[0] })
	}
	for _, version := range versions {
		t.Run(version, func(t *testing.T) {
			s := &Server{Version: version, t: t, answers: make(map[string]string)}
			file := "testdata/" + t.Name() + ".txt"
			if len(record) > 0 {
				s.recorder = newRecorder(t, file, record[1], record[2])
			}
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			for entry := range strings.SplitSeq(string(text), "\n\n") {
				request, answer, _ := strings.Cut(entry, "\n")
				s.answers[request] = answer
			}
			s.listen()
			test(t, s)
		})
	}
}

// Sent returns the answers since its last call.
func (s *Server) Sent() (sent string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sent, s.sent = s.sent, ""
	return sent
}

func grpcAddress(address string) string {
	at := netip.MustParseAddrPort(address)
	return fmt.Sprint(at.Addr(), ":", int(at.Port())+1000)
}

func (s *Server) listen() {
	for s.URL == "" { // until the port of gRPC is free, too
		h := httptest.NewServer(http.HandlerFunc(s.serveHTTP))
		s.t.Cleanup(h.Close)
		l, err := new(net.ListenConfig).Listen(s.t.Context(), "tcp", grpcAddress(h.Listener.Addr().String()))
		if err == nil {
			g := grpc.NewServer(grpc.ForceServerCodecV2(wire.Codec{}), grpc.UnknownServiceHandler(s.serveGRPC))
			go func() { _ = g.Serve(l) }()
			s.t.Cleanup(g.Stop)
			s.URL = h.URL
		}
	}
}

func (s *Server) serveHTTP(w http.ResponseWriter, r *http.Request) {
	_ = r.ParseForm() // an invalid one has no answer
	request := strings.TrimSpace(r.Method + " " + r.URL.Path + "?" + r.Form.Encode() + " " + r.Header.Get("casMd5"))
	write := r.Method != http.MethodGet && !strings.HasSuffix(r.URL.Path, "/listener")
	status, body := s.answer(request, write, func() (string, error) { return s.recorder.forwardHTTP(r) })
	code, _ := strconv.Atoi(status)
	w.WriteHeader(code)
	_, _ = w.Write([]byte(body))
}

func (s *Server) serveGRPC(_ any, stream grpc.ServerStream) error {
	p := new(wire.Payload)
	if err := stream.RecvMsg(p); err != nil || p.Type == wire.TypeConnectionSetup {
		return err
	}
	forward := func() (string, error) { return s.recorder.forwardGRPC(stream.Context(), p) }
	typ, body := s.answer(p.Type+" "+string(p.JSON()), p.Type == wire.TypeConfigPublish, forward)
	return stream.SendMsg(&wire.Payload{Type: typ, Body: [][]byte{[]byte(body)}})
}

func (s *Server) answer(request string, write bool, forward func() (string, error)) (status, body string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if write {
		s.writes++
	}
	request = fmt.Sprint(s.writes, " ", request)
	if s.answers[request] == "" && s.recorder != nil {
		s.answers[request] = s.recorder.record(request, write, forward)
	}
	if s.answers[request] == "" {
		s.t.Errorf("no recorded answer to %s: see package nacostest", request)
		return "502", ""
	}
	s.sent += s.answers[request]
	status, body, _ = strings.Cut(s.answers[request], " ")
	return status, body
}
