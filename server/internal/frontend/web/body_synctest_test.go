package web

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/test/bufconn"
)

func TestLongBody_EndsOnlyWithoutProgress(t *testing.T) {
	for sent, want := range map[int]string{
		5:  "5 the client has sent no data for 30s: i/o timeout <nil>",
		10: "10 <nil> <nil>",
	} {
		synctest.Test(t, func(t *testing.T) {
			server := &http.Server{ReadTimeout: time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				n, err := io.Copy(io.Discard, LongBody(w, r, time.Now().Add(10*time.Minute)))
				var ended error
				if err == nil {
					time.Sleep(time.Hour) // the work after the upload
					ended = context.Cause(r.Context())
				}
				_, _ = fmt.Fprintf(w, "%d %v %v", n, err, ended)
			})}
			l := bufconn.Listen(1 << 10)
			go func() { _ = server.Serve(l) }()
			defer time.Sleep(time.Second) // net/http lingers before it closes a connection with an unread body
			defer func() { _ = server.Close() }()
			conn, err := l.Dial()
			require.NoError(t, err)
			_, err = io.WriteString(conn, "POST / HTTP/1.1\r\nHost: n1\r\nContent-Length: 10\r\n\r\n")
			require.NoError(t, err)
			for range sent {
				time.Sleep(stallTimeout - time.Second)
				_, err = io.WriteString(conn, "x")
				require.NoError(t, err)
			}
			answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
			require.NoError(t, err)
			defer answer.Body.Close()
			text, err := io.ReadAll(answer.Body)
			require.NoError(t, err)
			require.Equal(t, want, string(text))
		})
	}
}
