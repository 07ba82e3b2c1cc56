package web

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParse_ReadsOrRefusesButNeverRepairs(t *testing.T) {
	const goSDK, parts = "Nacos-Go-Client:v1.0.1", "multipart/form-data; boundary=b"
	part := func(header, value string) string {
		return "--b\r\nContent-Disposition: form-data; " + header + "\r\n\r\n" + value + "\r\n--b--\r\n"
	}
	for name, c := range map[string]struct {
		method, agent, query, contentType, body string
		want, refusal                           string // the value of a, or a part of the error
	}{
		"bare % in a body":          {"POST", "", "", form, `a={"canary":"10%"}`, "", "Param 'a' is illegal, it has a %"},
		"bare % in a query":         {"GET", "", "a=%4", "", "", "", "Param 'a' is illegal, it has a %"},
		"bare % in a name":          {"GET", "", "a%zz=1", "", "", "", "Param 'a%zz' is illegal"},
		"Latin-1":                   {"POST", "", "", form, "a=M%FCnchen", "", "Param 'a' is illegal, it is not valid UTF-8"},
		"Latin-1 in a name":         {"POST", "", "", form, "\xfc=1", "", "its name is not valid UTF-8"},
		"Latin-1 in a part":         {"POST", "", "", parts, part(`name="a"`, "\xfc"), "", "Param 'a' is illegal, it is not valid UTF-8"},
		"no boundary":               {"POST", "", "", "multipart/form-data", "a=1", "", "The form in the body cannot be read"},
		"a value from a file":       {"POST", "", "", parts, part(`name="a"; filename="a.json"`, "{}"), "{}", ""},
		"declared Latin-1":          {"POST", "", "", form + ";charset=ISO-8859-1", "a=M%FCnchen", "München", ""},
		"UTF-8 declared as Latin-1": {"POST", "", "", form + ";charset=ISO-8859-1", "a=München", "München", ""},
		"declared GBK":              {"POST", "", "", form + ";charset=GBK", "a=%D5%C5%C8%FD", "张三", ""},
		"GBK in a parameter":        {"GET", "", "encoding=gb2312&a=%D5%C5", "", "", "张", ""},
		"GBK that is valid UTF-8":   {"POST", "", "", form + ";charset=GBK", "a=%C4%A3", "模", ""},
		"UTF-8 declared as GBK":     {"POST", "", "", form + "; charset=GBK", "a=改了", "改了", ""},
		"Latin letters of Node.js":  {"POST", "node-urllib/2.41.0", "", form + "; charset=GBK", "a=München", "München", ""},
		"broken GBK":                {"POST", "", "", form + ";charset=GBK", "a=%D5", "", "Param 'a' is illegal, it is not valid GBK"},
		"unknown charset":           {"POST", "", "", form + ";charset=x", "a=%D5", "", "its charset 'x' is unknown"},
		"heartbeat of the Go SDK":   {"PUT", goSDK, "", form, `a={"x":"10%","y":"1+1%20"}`, `{"x":"10%","y":"1+1%20"}`, ""},
		"query of the Go SDK":       {"GET", goSDK, "a=10%", "", "", "10%", ""},
		"escapes of the Go SDK":     {"PUT", goSDK, "", form, "a=%7B+%7D", "{ }", ""},
	} {
		t.Run(name, func(t *testing.T) {
			r := httptest.NewRequestWithContext(t.Context(), c.method, "/", strings.NewReader(c.body))
			r.URL.RawQuery, r.Header = c.query, http.Header{"Content-Type": {c.contentType}, "User-Agent": {c.agent}}
			p, err := Parse(r, nil)
			if c.refusal != "" {
				require.ErrorContains(t, err, c.refusal)
				return
			}
			require.NoError(t, err)
			require.Equal(t, c.want, p["a"])
		})
	}
}

func TestParse_LargerFormNeedsALoginAtItsBeginning(t *testing.T) {
	content := strings.Repeat("中", 2<<20/3)
	escaped := "content=" + url.QueryEscape(content)
	read := func(body string) (p Params, unread int, err error) {
		reader := strings.NewReader(body)
		r := httptest.NewRequestWithContext(t.Context(), "POST", "/", reader)
		r.Header.Set("Content-Type", form)
		p, err = Parse(r, func(first Params) bool { return first["accessToken"] == "t" })
		return p, reader.Len(), err
	}
	p, _, err := read("accessToken=t&" + escaped)
	require.NoError(t, err)
	require.Len(t, p["content"], len(content))

	_, unread, err := read(escaped)
	require.ErrorContains(t, err, "needs credentials")
	require.Equal(t, len(escaped)-MaxForm-1, unread)

	_, _, err = read("accessToken=t&" + escaped + escaped)
	require.ErrorContains(t, err, "larger than 7340032 bytes")
}
