package server

import (
	"bufio"
	"context"
	"crypto/sha1"
	"crypto/subtle"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/system/socket"
	"rollcall/internal/testing/simulation"
)

// fixtureInstances is what the fixtures since release 0.6.0 record about ephemeral instances and health checks.
type fixtureInstances struct {
	Ephemeral map[string]any `json:"ephemeral"` // the instances of each service, as the file "instances" has them
	Probes    struct {
		HTTP  struct{ Address, Path, Authorization string } `json:"http"`
		MySQL struct{ Address, User, Password string }      `json:"mysql"`
	} `json:"probes"`
}

func TestFormats_EphemeralInstancesOfRelease060_AreListed(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		f := readRelease(t, "3fa0bae3")
		n := runNode(t, f.config(folderConfig(t, f.unpack(t, "standalone-15"))))
		services := f.Parts["standalone-15"].Ephemeral
		require.Len(t, services, 2)
		for service, want := range services {
			status, _, body := auditCall(t, n, "GET /rollcall/v1/instances?service="+service, "",
				"Authorization", "Bearer "+OperatorToken(n.cfg.DataDir, n.HTTPAddr()))
			require.Equal(t, http.StatusOK, status, body)
			var got struct{ Items any }
			require.NoError(t, json.Unmarshal([]byte(body), &got))
			require.Equal(t, want, withFieldsOf(want, got.Items), service)
		}
	})
}

// The API masks the credentials of a check, so only its target can tell whether they were kept.
func TestFormats_ChecksOfRelease060_SendTheirCredentials(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		f := readRelease(t, "3fa0bae3")
		runNode(t, f.config(folderConfig(t, f.unpack(t, "standalone-15"))))
		f.Parts["standalone-15"].checkProbes(t)
	})
}

// checkProbes listens at the addresses of the checks, and compares the credentials that arrive.
func (i fixtureInstances) checkProbes(t *testing.T) {
	t.Helper()
	want := i.Probes
	request, err := http.ReadRequest(bufio.NewReader(acceptProbe(t, want.HTTP.Address)))
	require.NoError(t, err)
	require.Equal(t, want.HTTP.Path, request.RequestURI)
	require.Equal(t, want.HTTP.Authorization, request.Header.Get("Authorization"))

	login, proof := mysqlLogin(t, acceptProbe(t, want.MySQL.Address), want.MySQL.Password)
	require.Contains(t, login, want.MySQL.User+"\x00\x14"+proof)
}

// acceptProbe returns the first connection to an address.
func acceptProbe(t *testing.T, address string) net.Conn {
	t.Helper()
	listener, err := socket.Listen(address)
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	conn, err := listener.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// mysqlLogin greets a client as a MySQL server. It returns the client's answer, and the proof of the password that
// mysql_native_password requires in it.
func mysqlLogin(t *testing.T, conn net.Conn, password string) (login, proof string) {
	t.Helper()
	const nonce = "12345678abcdefghijkl"
	greeting := "\x0a8.0.0\x00\x01\x00\x00\x00" + nonce[:8] + "\x00\x00\x82\x21\x02\x00\x08\x00\x15" +
		string(make([]byte, 10)) + nonce[8:] + "\x00mysql_native_password\x00"
	_, err := conn.Write(append([]byte{byte(len(greeting)), 0, 0, 0}, greeting...))
	require.NoError(t, err)
	answer := make([]byte, 1<<10)
	size, err := io.ReadAtLeast(conn, answer, 64)
	require.NoError(t, err)

	hash := sha1.Sum([]byte(password))
	stored := sha1.Sum(hash[:])
	mask := sha1.Sum(append([]byte(nonce), stored[:]...))
	subtle.XORBytes(hash[:], hash[:], mask[:])
	return string(answer[:size]), string(hash[:])
}
