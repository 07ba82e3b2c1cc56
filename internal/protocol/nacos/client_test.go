package nacos_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/protocol/nacos"
)

// answering returns the address of a server with one answer for all requests.
func answering(t *testing.T, body string) string {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }))
	t.Cleanup(s.Close)
	return s.URL
}

func failure[T any](_ T, err error) error { return err }

func TestClient_AnotherAnswerIsNoEmptyList(t *testing.T) {
	for _, body := range []string{"", "{}", "<html>", `{"data":null}`, `{"totalCount":2}`} {
		a, ctx := adminOf(answering(t, body)), t.Context()
		c := nacos.New(a.CallNacos)
		for n, err := range []error{
			failure(c.ServiceNames(ctx, "shop")), failure(c.Services(ctx, "shop")), failure(c.Namespaces(ctx)),
			failure(c.Accounts(ctx)), failure(c.Connections(ctx)), failure(a.NacosReader("shop").List(ctx)),
		} {
			require.Error(t, err, "call %d: %s", n, body)
		}
	}
}

func TestClient_ServiceNames_OfNacos220(t *testing.T) {
	c := nacos.New(adminOf(answering(t, `{"services":{"shop":["G@@a"]}}`)).CallNacos)
	require.Equal(t, []string{"G@@a"}, must(c.ServiceNames(t.Context(), "shop")))
}
