package adminapi

import (
	"cmp"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

// Every route but the open ones refuses callers without a login and users without roles, and each that
// changes something also those who may only read.
func TestTable_DeniesByDefault(t *testing.T) {
	n, firstStart := guarded(t), open(t, operator{}, enforcing())
	nobody, reader := n.login(t, "nobody"), n.login(t, "reader")
	refusals := []int{http.StatusUnauthorized, http.StatusForbidden}
	var public []string
	for _, r := range New(nil).Routes {
		request := r.Method + " " + strings.NewReplacer("{", "", "}", "").Replace(r.Path)
		if r.Permission == access.Open {
			public = append(public, request)
			continue
		}
		require.Contains(t, refusals, n.do(t, request, nil, nil).status, request)
		if r.Permission != access.LoggedIn {
			require.Equal(t, 403, n.do(t, request, nobody, nil).status, request)
		}
		if r.Permission.Writes() {
			require.Equal(t, 403, n.do(t, request, reader, nil).status, request)
		}
		if r.Permission == access.Admin || r.Permission == access.WriteOperator {
			require.Contains(t, refusals, firstStart.do(t, request, nil, nil).status, request)
		}
	}
	require.ElementsMatch(t, []string{
		"GET /livez", "GET /readyz", "GET /openapi.yaml", "GET /rollcall/v1/ca", "GET /rollcall/v1/proof",
		"GET /rollcall/v1/session", "POST /rollcall/v1/session", "DELETE /rollcall/v1/session",
		"GET /rollcall/v1/providers", "POST /rollcall/v1/session/start",
	}, public)
}

func TestTable_ParametersHaveNamesAndSimpleTypes(t *testing.T) {
	for _, r := range New(nil).Routes {
		for _, p := range r.Parameters {
			require.Regexp(t, `^[a-z][a-zA-Z]*$`, p.Name, r.Path)
			require.Contains(t, []string{"string", "integer", "number", "boolean"}, p.Type, r.Path)
		}
	}
}

// Otherwise /openapi.yaml and the types of the console would not cover a route.
func TestTable_EveryRouteIsTyped(t *testing.T) {
	t.Parallel()
	formRoutes := 0
	for _, r := range New(nil).Routes {
		name := r.Method + " " + r.Path
		require.NotNil(t, r.Error, name)
		for _, body := range []reflect.Type{r.Body, r.Result} {
			if body == nil || body.Implements(reflect.TypeFor[web.Media]()) {
				continue
			}
			s := web.SchemaOf(body)
			require.NotEmpty(t, cmp.Or(s.Items, s).Properties, "%s: %v must be a struct, or a list of structs", name, body)
		}
		inPath := slices.DeleteFunc(slices.Clone(r.Parameters), func(p web.Parameter) bool { return p.In != "path" })
		require.ElementsMatch(t, web.ParametersOf(r.Path, ""), inPath, name)
		if r.Error != reflect.TypeFor[api.Error]() {
			formRoutes++
		}
	}
	require.Equal(t, 33, formRoutes, "a new route is a call")
}
