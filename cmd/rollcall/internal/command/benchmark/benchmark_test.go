package benchmark

import (
	"bytes"
	"testing"
	"text/tabwriter"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/bench"
	"rollcall/cmd/rollcall/internal/cli"
)

func TestBench_ShowsAllServersBesideEachOther(t *testing.T) {
	t.Parallel()
	times := []bench.Time{{What: "call", Mean: 1, P50: 1, P90: 2, P99: 3, P999: 4, Max: 5}}
	r := &bench.Result{Scenario: "query", Servers: []string{"a:8848"}, Calls: 100, Seconds: 0.5, Rate: 200, Times: times, CPU: 0.5, RSS: 30 << 20}
	require.Equal(t, `QUERY AT  CALLS  ERRORS  PER SECOND
a:8848    100    0       200

TIME (ms)  MEAN  P50   P90   P99   P99.9  MAX
call       1.00  1.00  2.00  3.00  4.00   5.00

a:8848 used  0.50 cores, 2500.0 µs per call, 30 MB
`, shown(t, r))

	r.Beside = []*bench.Result{{Scenario: "query", Servers: []string{"b:8848"}, Calls: 50, Errors: 1, Error: "refused", Rate: 100, Ratio: 2, Times: times}}
	r.Limit = &bench.Result{Scenario: "bare grpc server", Servers: []string{"127.0.0.1:1"}, Calls: 125, Rate: 250, Times: times}
	r.Ratio = 0.8
	require.Equal(t, `QUERY AT          CALLS  ERRORS  PER SECOND
a:8848            100    0       200
b:8848            50     1       100
bare grpc server  125    0       250

TIME (ms)                 MEAN  P50   P90   P99   P99.9  MAX
call at a:8848            1.00  1.00  2.00  3.00  4.00   5.00
call at b:8848            1.00  1.00  2.00  3.00  4.00   5.00
call at bare grpc server  1.00  1.00  2.00  3.00  4.00   5.00

ratio to b:8848           2.00
ratio to the bare server  0.80
a:8848 used               0.50 cores, 2500.0 µs per call, 30 MB
an error of b:8848        refused
`, shown(t, r))
}

func TestBench_FailsIfAnyServerHasErrors(t *testing.T) {
	t.Parallel()
	failed := &bench.Result{Servers: []string{"b:8848"}, Errors: 2, Error: "refused"}
	require.NoError(t, failedCalls(&bench.Result{Beside: []*bench.Result{{}}}))
	for _, r := range []*bench.Result{failed, {Beside: []*bench.Result{{}, failed}}, {Limit: failed}} {
		require.EqualError(t, failedCalls(r), "2 calls failed at b:8848, such as: refused")
	}
}

func TestBench_FanoutWithoutPID_SaysWhatIsMissing(t *testing.T) {
	t.Parallel()
	require.Contains(t, shown(t, &bench.Result{Scenario: "fanout", Pushes: 1, Limit: &bench.Result{}}), "unknown without --pid")
}

func TestBench_FanoutTooShortForProcessorTime_SaysSo(t *testing.T) {
	t.Parallel()
	require.Contains(t, shown(t, &bench.Result{Scenario: "fanout", Pushes: 1, RSS: 1, Limit: &bench.Result{}}), "raise --duration")
}

func shown(t *testing.T, r *bench.Result) string {
	t.Helper()
	var out bytes.Buffer
	w := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	printResult(w, r)
	require.NoError(t, w.Flush())
	return out.String()
}

func TestBench_InvalidServer_ShowsNoCredential(t *testing.T) {
	t.Parallel()
	for _, flag := range []string{"--server", "--beside"} {
		for _, server := range []string{`ann:"hidden@127.0.0.1:0`, "ann:hidden,x@127.0.0.1:0", "ann:x@hidden@127.0.0.1:0"} {
			c := Command(new(cli.Env))
			c.SilenceErrors, c.SilenceUsage = true, true
			c.SetArgs([]string{"register", flag, server})
			err := c.ExecuteContext(t.Context())
			require.ErrorContains(t, err, "127.0.0.1:0")
			require.NotContains(t, err.Error(), "hidden")
		}
	}
}
