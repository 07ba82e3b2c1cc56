package integration

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// LinkProcess is a running rollcall link.
type LinkProcess struct {
	Cmd *exec.Cmd
	Out LogBuffer
}

// StartLinkProcess starts a link at a node, with the password as its standard input.
func StartLinkProcess(tb testing.TB, here *Node, password string, args ...string) *LinkProcess {
	tb.Helper()
	args = slices.Concat([]string{"--server", here.Addr()}, args)
	return StartLinkWith(tb, "ROLLCALL_DATA_DIR="+here.DataDir(), password, args...)
}

// StartLinkWith starts a link with a variable for its credentials.
func StartLinkWith(tb testing.TB, variable, password string, args ...string) *LinkProcess {
	tb.Helper()
	path, err := Binary()
	require.NoError(tb, err)
	p := &LinkProcess{Cmd: exec.CommandContext(tb.Context(), path, slices.Concat([]string{"link"}, args)...)}
	p.Cmd.Env = append(CleanEnv(), variable)
	p.Cmd.Stdin = strings.NewReader(password)
	p.Cmd.Stdout = &p.Out
	p.Cmd.Stderr = &p.Out
	require.NoError(tb, p.Cmd.Start())
	tb.Cleanup(func() {
		_ = p.Cmd.Wait() // the context has ended
		tb.Logf("link %s:\n%s", args, p.Out.Tail())
	})
	return p
}

// Await waits until the link has printed a text.
func (p *LinkProcess) Await(tb testing.TB, text string) {
	tb.Helper()
	require.Eventually(tb, func() bool {
		return strings.Contains(p.Out.String(), text)
	}, 2*time.Minute, 20*time.Millisecond, text)
}

// IdleCPU returns the percentage of one core that the link uses in the next period.
func (p *LinkProcess) IdleCPU(tb testing.TB, period time.Duration) float64 {
	tb.Helper()
	hundredths := func() int { // of a second
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.Cmd.Process.Pid))
		require.NoError(tb, err)
		fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
		user, _ := strconv.Atoi(fields[11])
		system, _ := strconv.Atoi(fields[12])
		return user + system
	}
	before := hundredths()
	<-time.After(period)
	return float64(hundredths()-before) / period.Seconds()
}
