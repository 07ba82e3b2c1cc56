package registry

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// process is a client at the address of a drainee.
type process struct{ register, deregister func(drainee) }

func httpProcess() process {
	return process{
		register: func(d drainee) { d.register(d.t, d.service, host("10.0.0.1")) },
		deregister: func(d drainee) {
			require.NoError(d.t, d.DeregisterAddress(d.t.Context(), d.service, true, d.instance))
		},
	}
}

func grpcProcess(connection string) process {
	return process{
		register: func(d drainee) { d.connect(connection) },
		deregister: func(d drainee) {
			require.NoError(d.t, d.Deregister(d.t.Context(), d.service, connection, d.instance))
		},
	}
}

// overlap drains a process, and then starts a second one at its address.
func (d drainee) overlap(first, second process) {
	d.t.Helper()
	first.register(d)
	require.True(d.t, d.listedAfter(time.Second))
	d.drainUntil(time.Now().Add(time.Hour))
	require.False(d.t, d.listedAfter(time.Second))
	second.register(d)
	require.False(d.t, d.listedAfter(time.Second), "the drained process still runs")
	first.register(d) // as some clients do in place of a heartbeat
	require.False(d.t, d.listedAfter(time.Second))
}

func TestDrain_OfOverlappingProcesses_EndsOnlyWithTheDrainedOne(t *testing.T) {
	for name, c := range map[string]struct{ first, second process }{
		"HTTP, then gRPC": {httpProcess(), grpcProcess("second")},
		"gRPC, then HTTP": {grpcProcess("first"), httpProcess()},
		"gRPC, then gRPC": {grpcProcess("first"), grpcProcess("second")},
	} {
		t.Run(name+", the first deregisters", func(t *testing.T) {
			draineeBubble(t, func(t *testing.T, d drainee) {
				d.overlap(c.first, c.second)
				c.first.deregister(d)
				require.True(t, d.listedAfter(time.Second))
				require.Zero(t, d.overrides(d.service))
			})
		})
		t.Run(name+", the second deregisters", func(t *testing.T) {
			draineeBubble(t, func(t *testing.T, d drainee) {
				d.overlap(c.first, c.second)
				c.second.deregister(d)
				require.False(t, d.listedAfter(time.Second))
				c.first.register(d)
				require.False(t, d.listedAfter(time.Second))
				require.NotNil(t, d.stored().Drain())
			})
		})
	}
}

func TestDrain_OutlastsAReconnectBesideAnHTTPProcessThatDeregisters(t *testing.T) {
	draineeBubble(t, func(t *testing.T, d drainee) {
		d.overlap(grpcProcess("first"), httpProcess())
		d.hangUp("first")
		d.connect("again")
		require.False(t, d.listedAfter(time.Second))
		httpProcess().deregister(d)
		require.False(t, d.listedAfter(time.Second))
		require.NotNil(t, d.stored().Drain())
	})
}
