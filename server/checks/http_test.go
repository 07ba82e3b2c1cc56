package checks

import (
	"bufio"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHTTP_Framing(t *testing.T) {
	const ok, chunked = "HTTP/1.1 200 OK\r\n", "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
	long := strings.Repeat("x", 2*maxBody)
	for name, c := range map[string]struct {
		response string
		code     int // 0: an error in the head; negative: in the body
		reuse    bool
	}{
		"length":          {ok + "content-length: 2\r\n\r\nok", 200, true},
		"no content":      {"HTTP/1.1 204\n\n", 204, true},
		"chunks":          {chunked + "2\r\nok\r\n1\r\n!\r\n0\r\n\r\n", 200, true},
		"trailer":         {chunked + "0\r\nA: b\r\n\r\n", 200, false},
		"truncated chunk": {chunked + "f\r\nok", -200, false},
		"truncated body":  {ok + "Content-Length: 10\r\n\r\nok", -200, false},
		"long header":     {ok + "Cookie: " + long + "\r\nContent-Length: 0\r\n\r\n", 200, true},
		"long body":       {ok + "Content-Length: 2097152\r\n\r\n" + long, 200, false},
		"negative length": {ok + "Content-Length: -2\r\n\r\n", 200, false},
		"close":           {ok + "Connection: close\r\nContent-Length: 0\r\n\r\n", 200, false},
		"HTTP/1.0":        {"HTTP/1.0 503 Busy\r\n\r\nlater", 503, false},
		"truncated head":  {ok + "Server: x", 0, false},
		"other protocol":  {"RTSP/1.0 200 OK\r\n\r\n", 0, false},
		"invalid status":  {"HTTP/1.1 2000 OK\r\n\r\n", 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := bufio.NewReader(strings.NewReader(c.response + "next"))
			h, err := readHead(r)
			if c.code == 0 {
				require.Error(t, err)
				return
			}
			require.NoError(t, err)
			require.Equal(t, max(c.code, -c.code), h.code)
			reuse, err := h.skipBody(r)
			require.Equal(t, c.reuse, reuse)
			require.Equal(t, c.code < 0, err != nil, err)
			if rest, _ := io.ReadAll(r); c.reuse {
				require.Equal(t, "next", string(rest))
			}
		})
	}
}
