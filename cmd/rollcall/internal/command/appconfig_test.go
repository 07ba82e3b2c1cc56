package command

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// said is the output of a command that runs.
type said struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (s *said) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.buf.Write(p)
}

func (s *said) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.buf.String()
}

// Configurations follow those of another server, until somebody changes them here.
func TestAppConfig_ImportFollows(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	from, to := startServer(t), startServer(t)
	at := func(addr string, args ...string) (string, error) {
		return run(t, append(append([]string{"appconfig"}, args...), "--server", addr)...)
	}
	set := func(addr, name, content string) {
		file := filepath.Join(t.TempDir(), "content")
		require.NoError(t, os.WriteFile(file, []byte(content), 0o600))
		_, err := at(addr, "set", name, file)
		require.NoError(t, err)
	}
	set(from, "shop.yaml", "a: 1")
	set(from, "ours.yaml", "theirs")
	set(to, "ours.yaml", "ours")

	ctx, stop := context.WithCancel(t.Context())
	var out said
	ended := make(chan error, 1)
	go func() {
		c := newRoot()
		c.SetArgs([]string{"appconfig", "import", from, "--follow", "--server", to})
		c.SetOut(&out)
		c.SetErr(&out)
		ended <- c.ExecuteContext(ctx)
	}()
	is := func(name, content string) {
		t.Helper()
		require.Eventually(t, func() bool {
			got, err := at(to, "get", name)
			return got == content && (err == nil) == (content != "")
		}, time.Minute, 20*time.Millisecond, "%s: %s", name, &out)
	}
	is("shop.yaml", "a: 1")
	set(from, "shop.yaml", "a: 2")
	is("shop.yaml", "a: 2")
	set(from, "new.yaml", "b: 1")
	is("new.yaml", "b: 1")
	_, err := at(from, "remove", "shop.yaml")
	require.NoError(t, err)
	is("shop.yaml", "")
	set(to, "new.yaml", "b: here")
	set(from, "new.yaml", "b: there")
	require.Eventually(t, func() bool { return strings.Contains(out.String(), "new.yaml in group DEFAULT_GROUP stays as it is") }, time.Minute, 20*time.Millisecond)
	is("new.yaml", "b: here")
	is("ours.yaml", "ours")
	require.Contains(t, out.String(), "copied 1 of 2 configurations")
	_, err = at(to, "remove", "new.yaml")
	require.NoError(t, err)
	_, err = at(from, "remove", "new.yaml")
	require.NoError(t, err)
	set(from, "last.yaml", "c: 1")
	is("last.yaml", "c: 1")
	is("new.yaml", "")
	require.NotContains(t, out.String(), "try again")

	// Dubbo's applications join the same mapping in both places.
	join := func(addr, names string) {
		file := filepath.Join(t.TempDir(), "names")
		require.NoError(t, os.WriteFile(file, []byte(names), 0o600))
		_, err := at(addr, "set", "shop.Orders", file, "--group", "mapping")
		require.NoError(t, err)
	}
	mapping := func(names string) {
		t.Helper()
		require.Eventually(t, func() bool {
			got, _ := at(to, "get", "shop.Orders", "--group", "mapping")
			return got == names
		}, time.Minute, 20*time.Millisecond, "%s: %s", names, &out)
	}
	join(from, "a")
	mapping("a")
	join(to, "a,b")
	join(from, "a,c")
	mapping("a,b,c")
	stop()
	require.ErrorContains(t, <-ended, "configurations left out: 1", "ours.yaml is still different")
}
