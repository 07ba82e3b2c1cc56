package problem

import (
	"errors"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/runtest"
	"rollcall/naming"
)

var (
	errFull = errors.New("disk full")
	//nolint:gochecknoglobals // kinds are defined before the first table
	slow = define(Kind{Name: "test", Code: "write-failed", Delay: time.Minute, Log: "broken", Text: "{file}: {detail}", Fix: "-"})
)

type output struct {
	mu   sync.Mutex
	text strings.Builder
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(p)
}

func (o *output) count(text string) int {
	synctest.Wait()
	o.mu.Lock()
	defer o.mu.Unlock()
	return strings.Count(o.text.String(), text)
}

func bubble(t *testing.T, level slog.Level, run func(*testing.T, *Reporter, *Table, *output)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		out := new(output)
		log := NewReporter(slog.New(slog.NewTextHandler(out, &slog.HandlerOptions{Level: level})))
		table := log.Table
		runtest.Start(t, table.Run)
		run(t, log.With("component", "test"), table, out)
	})
}

func TestSet_IsShownAndLoggedFromItsDelayToItsEnd(t *testing.T) {
	bubble(t, slog.LevelInfo, func(t *testing.T, log *Reporter, table *Table, out *output) {
		slow.Set(log, Named("brief"), errFull)
		slow.Set(log, Named("a"), errFull, "file", "a", "private", "x")
		time.Sleep(slow.Delay - time.Second)
		slow.Set(log, Named("brief"), nil)
		require.Empty(t, table.List())
		require.Zero(t, out.count("\n"))

		time.Sleep(time.Second + 3*reminder)
		require.Len(t, table.List(), 1, "its own lines are no repeated warning")
		require.Equal(t, map[string]string{"file": "a", "detail": "disk full"}, table.List()[0].Params)
		require.Equal(t, 4, out.count(`msg=broken component=test file=a private=x err="disk full" problem=write-failed`))

		slow.Set(log, Named("a"), nil)
		require.Empty(t, table.List())
		require.Equal(t, 1, out.count("problem has ended"))
	})
}

func TestSeen_NeedsCallsThatSpanTheDelay_AndExpires(t *testing.T) {
	bubble(t, slog.LevelInfo, func(t *testing.T, log *Reporter, table *Table, out *output) {
		slow.Seen(log, Self(), nil)
		time.Sleep(2 * slow.Delay)
		require.Empty(t, table.List())
		slow.Seen(log, Self(), nil)
		time.Sleep(seenFor - time.Second)
		require.Len(t, table.List(), 1)
		time.Sleep(time.Second)
		require.Empty(t, table.List())
		require.Equal(t, 1, out.count("broken"))
		require.Equal(t, 1, out.count("problem has ended"))
	})
}

func TestList_JoinsSources_AndForgetsNoSubjectThatItOnlyCounts(t *testing.T) {
	bubble(t, slog.LevelInfo, func(t *testing.T, log *Reporter, table *Table, out *output) {
		for n := range 2 * (maxListed + 50) {
			key := naming.ServiceKey{Namespace: "prod", Name: strconv.Itoa(1000 + n/2)}
			slow.Set(log, Subject{Key: key, Source: strconv.Itoa(n)}, errFull)
		}
		time.Sleep(slow.Delay)
		list := table.List()
		require.Len(t, list, maxListed+1)
		require.Equal(t, 2, list[0].Count)
		require.Equal(t, 50, list[maxListed].More)
		require.Equal(t, naming.ServiceKey{Namespace: "prod"}, list[maxListed].Subject.Key)
		require.Equal(t, maxListed, out.count("broken"))

		slow.EndIf(log, func(s Subject) bool { return s.Key.Name != "1149" })
		require.Len(t, table.List(), 1)
	})
}

func TestPassing_InThreeSuccessivePeriods_RaisesANotice(t *testing.T) {
	bubble(t, slog.LevelError, func(t *testing.T, log *Reporter, table *Table, out *output) {
		for _, pause := range []time.Duration{1, 2, 1, 1} {
			Passing(log, "it was slow")
			require.Empty(t, table.List())
			time.Sleep(pause * repeatPeriod)
		}
		Passing(log, "it was slow: a detail")
		require.Equal(t, Named("it was slow"), table.List()[0].Subject)
		time.Sleep(seenFor)
		require.Empty(t, table.List())
		require.Zero(t, out.count("\n"), "the log level still applies")
	})
}
