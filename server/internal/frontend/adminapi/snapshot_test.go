package adminapi

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/server/internal/frontend/web"
)

// shelf plays the backups of a node.
type shelf struct {
	operator
	content string
	fault   error // after the content
	stale   bool
	dryRun  bool
	took    string
	options api.RestoreOptions
}

func (s *shelf) Save(_ context.Context, w io.Writer, stale bool) error {
	s.stale = stale
	if s.content != "" {
		if _, err := io.WriteString(w, s.content); err != nil {
			return err
		}
	}
	return s.fault
}

func (s *shelf) Restore(_ context.Context, r io.Reader, o api.RestoreOptions) (api.Restored, error) {
	dryRun := o.DryRun
	s.options = o
	b, err := io.ReadAll(r)
	s.took, s.dryRun = string(b), dryRun
	return api.Restored{
		DryRun: dryRun, Snapshot: api.Backup{Services: 4, Time: time.UnixMilli(0).UTC(), Namespaces: map[string]int{"public": 4}},
		Change: api.BackupChange{Added: 1, Removed: 2, Altered: 3, Unchanged: 4},
	}, errors.Join(err, s.fault)
}

func withShelf(t *testing.T) (*node, *shelf) {
	t.Helper()
	s := new(shelf)
	return serve(t, s), s
}

func TestSnapshot_Save(t *testing.T) {
	n, s := withShelf(t)
	s.content = "some bytes"
	r := n.do(t, "GET /rollcall/v1/snapshot", nil, nil)
	require.Equal(t, 200, r.status)
	require.Equal(t, "some bytes", r.body)
	require.Equal(t, "application/octet-stream", r.header.Get("Content-Type"))
	require.False(t, s.stale)
	n.do(t, "GET /rollcall/v1/snapshot?stale=true", nil, nil)
	require.True(t, s.stale)
	r = n.do(t, "GET /rollcall/v1/snapshot?stale=perhaps", nil, nil)
	require.Equal(t, 400, r.status)
	require.Contains(t, r.body, `stale is "perhaps": it must be true or false`)
}

func TestSnapshot_SaveFails(t *testing.T) {
	n, s := withShelf(t)
	s.fault = errors.New("no disk")
	r := n.do(t, "GET /rollcall/v1/snapshot", nil, nil)
	require.Equal(t, 500, r.status)
	require.Contains(t, r.body, "no disk")

	s.content = "a part"
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.address+"/rollcall/v1/snapshot", http.NoBody)
	require.NoError(t, err)
	resp, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: wait}).Do(req)
	if err == nil {
		defer resp.Body.Close()
		_, err = io.ReadAll(resp.Body)
	}
	require.Error(t, err, "a part must not look like the whole")
}

func TestSnapshot_Restore(t *testing.T) {
	n, s := withShelf(t)
	r := n.do(t, "POST /rollcall/v1/snapshot?dryRun=true", nil, url.Values{"a": {"1"}})
	require.Equal(t, 200, r.status, r.body)
	require.Equal(t, "a=1", s.took)
	require.True(t, s.dryRun)
	require.JSONEq(t, `{"dryRun":true,"keepsAccess":false,"snapshot":{"bytes":0,"format":0,"index":0,"time":"1970-01-01T00:00:00Z","cluster":"",
		"services":4,"instances":0,"settings":0,"overrides":0,"clusters":0,"recorded":0,"switches":0,"namespaces":{"public":4},
		"users":0,"applications":0,"tokens":0,"roles":0,"configurations":0,"configVersions":0,"verdicts":0,"keys":0,"other":0,"secrets":null},
		"change":{"added":1,"removed":2,"altered":3,"unchanged":4}}`, r.body)
	n.do(t, "POST /rollcall/v1/snapshot", nil, url.Values{"a": {"1"}})
	require.Zero(t, s.options)
	n.do(t, "POST /rollcall/v1/snapshot?withoutSealed=true", nil, url.Values{"a": {"1"}})
	require.True(t, s.options.WithoutSealed)
	require.Equal(t, 400, n.do(t, "POST /rollcall/v1/snapshot?dryRun=2", nil, url.Values{"a": {"1"}}).status)
	s.fault = web.ErrStalled
	require.Equal(t, 400, n.do(t, "POST /rollcall/v1/snapshot", nil, url.Values{"a": {"1"}}).status)
	s.fault = errors.New("no leader")
	r = n.do(t, "POST /rollcall/v1/snapshot", nil, url.Values{"a": {"1"}})
	require.Equal(t, 500, r.status)
	require.Equal(t, "no leader\n", r.body)
}
