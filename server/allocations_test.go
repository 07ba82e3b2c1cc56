//go:build unix

package server_test

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/allocationtest"
	"rollcall/internal/wire"
)

// The counts include the client's side of gRPC. Each limit is about a tenth above its count.
func TestAllocations_OfRequests(t *testing.T) {
	node := startNode(t, nil)
	clients := openAll(t, node.GRPCAddr(), 2)
	n := 0

	t.Run("registration, gRPC", func(t *testing.T) {
		p := newPublisher(t, clients[0], "registered", hostIP(1))
		allocationtest.Require(t, allocationtest.Limit{Objects: 212, Bytes: 13600}, func() error {
			n++
			return p.publish(n)
		})
	})
	t.Run("registration, HTTP", func(t *testing.T) {
		web := newHTTPClient(t, node.HTTPAddr())
		requests := [][]byte{httpRegistration("web", hostIP(1), 1), httpRegistration("web", hostIP(1), 2)}
		allocationtest.Require(t, allocationtest.Limit{Objects: 89, Bytes: 7600}, func() error {
			n++
			return web.do(requests[n%2])
		})
	})
	t.Run("heartbeat", func(t *testing.T) {
		web := newHTTPClient(t, node.HTTPAddr())
		require.NoError(t, web.do(httpRegistration("beating", "10.0.0.1", 1)))
		beat := httpRequest(http.MethodPut, instancePath+"/beat", "serviceName=beating&ip=10.0.0.1&port=8080")
		allocationtest.Require(t, allocationtest.Limit{Objects: 63, Bytes: 4800}, func() error { return web.do(beat) })
		require.Contains(t, string(web.body), `"code":10200`)
	})
	t.Run("query", func(t *testing.T) {
		registerTen(t, node.HTTPAddr())
		query := encode(t, wire.TypeServiceQuery, queryOfTen)
		var answer []byte
		allocationtest.Require(t, allocationtest.Limit{Objects: 180, Bytes: 11300}, func() error {
			return clients[0].conn.Invoke(t.Context(), unaryMethod, query, &answer)
		})
		require.Contains(t, string(answer), `"ip":"10.0.0.10"`)
	})
	t.Run("registration with its push", func(t *testing.T) {
		p, subscriber := newPublisher(t, clients[0], "pushed", hostIP(1)), clients[1]
		require.NoError(t, subscriber.conn.Invoke(t.Context(), unaryMethod, subscription(t, "pushed"), new([]byte)))
		pushed, timeout := make(chan int, 1), time.After(pushTimeout)
		go subscriber.receive(true, func(n int) {
			select {
			case pushed <- n:
			case <-t.Context().Done():
			}
		})
		allocationtest.Require(t, allocationtest.Limit{Objects: 278, Bytes: 18500}, func() error {
			n++
			if err := p.publish(n); err != nil {
				return err
			}
			for {
				select {
				case got := <-pushed:
					if got == n {
						return nil
					}
				case <-timeout:
					return errors.New("the change was not pushed")
				}
			}
		})
	})
}
