package access

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
)

func TestRefusals_AreANoticeWithFewLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		part, status := problemtest.Part()
		r := NewRefusals(part.Table.Reporter(slog.NewTextHandler(&log, nil)))
		for range 600 {
			r.Add("too much data", "10.0.0.1")
			time.Sleep(time.Second)
		}
		r.Add("no setup", "10.0.0.1")
		r.Add("too much data", "10.0.0.2")
		require.Equal(t, 3, strings.Count(log.String(), "\n"), log.String())
		require.Contains(t, log.String(), "from=10.0.0.2 count=601")
		require.Equal(t, api.SeverityNotice, problemtest.Await(t, status, "callers-refused").Severity)
		time.Sleep(15 * time.Minute)
		problemtest.AwaitEnd(t, status, "callers-refused")
	})
}

func TestRefusals_UnknownPortIsLeftOut(t *testing.T) {
	for from, want := range map[string]string{"127.0.0.2:0": "127.0.0.2", "[::1]:0": "::1", "127.0.0.2:80": "127.0.0.2:80"} {
		var log bytes.Buffer
		NewRefusals(problem.NewReporter(slog.New(slog.NewTextHandler(&log, nil)))).Add("no login", from)
		require.Contains(t, log.String(), " from="+want+" ")
	}
}
