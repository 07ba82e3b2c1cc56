package adminapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/server/internal/frontend/web"
)

func TestErrors_HaveAReasonAndParameters(t *testing.T) {
	t.Parallel()
	c := startConfigs(t)
	long := strings.Repeat("x", 300)
	for _, e := range []struct {
		request, body, text string
		want                api.Error
	}{
		{"GET session?user=anna", "", "unknown parameter", api.Error{Reason: "unexpected", Field: "user"}},
		{"GET config", "", "parameter dataId", api.Error{Reason: "required", Field: "dataId"}},
		{"GET services?sort=age", "", "parameter sort", api.Error{Reason: "format", Field: "sort", Value: "age"}},
		{"GET services?size=-1", "", "parameter size", api.Error{Reason: "range", Field: "size", Value: "-1", Limit: api.MaxPageSize}},
		{"POST session", `{"password":1}`, "body.password", api.Error{Reason: "format", Field: "password"}},
		{"PATCH config?dataId=a", `{"content":"1","tags":"1,2,3,4,5,6"}`, "tags has 6", api.Error{Reason: "count", Field: "tags", Limit: 5}},
		{"PATCH config?dataId=a", `{"content":"1","app":"` + long + `"}`, "app has 300", api.Error{Field: "app"}},
		{"POST namespaces?namespace=a", `{"name":"#"}`, "name is", api.Error{Reason: "characters", Field: "name", Value: "#"}},
		{"POST namespaces?namespace=a", `{"name":"` + long + `"}`, "name has", api.Error{Reason: "length", Field: "name", Limit: 256}},
	} {
		var got api.Error
		r := c.send(t, strings.Replace(e.request, " ", " "+prefix, 1), c.login, web.JSON, e.body)
		require.NoError(t, json.Unmarshal([]byte(r.body), &got), r.body)
		require.Regexp(t, "^"+e.text, got.Text, e.request)
		e.want.Code, e.want.Text, e.want.Hint = api.CodeInvalid, got.Text, got.Hint
		require.Equal(t, e.want, got, e.request)
	}
}

func TestErrors_NotFoundHasAReason(t *testing.T) {
	t.Parallel()
	c := startConfigs(t)
	for _, path := range []string{"config?dataId=none", "none"} {
		var got api.Error
		r := c.send(t, "GET "+prefix+path, c.login, web.JSON, "")
		require.NoError(t, json.Unmarshal([]byte(r.body), &got), r.body)
		require.Equal(t, api.CodeNotFound, got.Code, path)
		require.Equal(t, "unknown", got.Reason, path)
	}
}

func TestTranslate_SaysWhyTheClusterIsUnavailable(t *testing.T) {
	t.Parallel()
	for cause, want := range map[error]string{
		consistency.ErrNoLeader: api.ReasonNoLeader, consistency.ErrReadOnly: api.ReasonReadOnly, consistency.ErrClosed: "",
		errors.Join(consistency.ErrNoLeader, consistency.ErrUnknownOutcome): api.ReasonUnknownOutcome,
	} {
		e := translate(fmt.Errorf("write: %w", cause))
		require.Equal(t, api.CodeUnavailable, e.Code, cause)
		require.Equal(t, want, e.Reason, cause)
	}
}
