package address_test

import (
	"cmp"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/text/address"
)

var spellings = map[string]string{ //nolint:gochecknoglobals // shared with the fuzz target
	"host":                            "http://host:8848/nacos",
	" Host:1\r\n":                     "http://host:1/nacos",
	"host:1/":                         "http://host:1/nacos",
	"host:1/./":                       "http://host:1/.",
	"host/nacos/":                     "http://host:8848/nacos",
	"HTTP://host":                     "http://host:8848/nacos",
	"http://host:8848/nacos/#/home":   "http://host:8848/nacos",
	"https://my_host:443//a/b//":      "https://my_host:443/a/b",
	"127.0.0.1:80/registry":           "http://127.0.0.1:80/registry",
	"::1":                             "http://[::1]:8848/nacos",
	"[0:0::1]":                        "http://[::1]:8848/nacos",
	"http://[fe80::1%25eth0]:1/a%20b": "http://[fe80::1%25eth0]:1/a%20b",
}

var mistakes = map[string]string{ //nolint:gochecknoglobals // shared with the fuzz target
	"":                    "the host is missing",
	":8848":               "the host is missing",
	"8848":                "no IP address",
	"127.0.0.256":         "no IP address",
	"127。0。0。1":           "neither a name nor",
	"host:":               "from 1 to 65535",
	"host:0":              "from 1 to 65535",
	"host:65536":          "from 1 to 65535",
	"host:1:2":            "port is invalid",
	"a:1,b:1":             "one host",
	"http://a/x,http://b": "one host",
	"grpc://host":         "scheme",
	"http://u:s3cret@a":   "user or a password",
	"host/nacos?x=1":      "query",
	"host/%zz":            "path",
}

func TestParse_Spellings_GiveOneForm(t *testing.T) {
	for text, want := range spellings {
		s, err := address.Parse(text)
		require.NoError(t, err, text)
		require.Equal(t, want, s.String(), text)
	}
}

func TestParse_Mistakes_NameTheRule(t *testing.T) {
	for text, want := range mistakes {
		_, err := address.Parse(text)
		require.ErrorContains(t, err, want, text)
		require.NotContains(t, err.Error(), "s3cret")
	}
}

func FuzzParse(f *testing.F) {
	for _, seeds := range []map[string]string{spellings, mistakes} {
		for text := range seeds {
			f.Add(text)
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		s, err := address.Parse(text)
		if err != nil {
			return
		}
		u, err := url.Parse(s.String())
		require.NoError(t, err)
		require.Equal(t, [3]string{s.Scheme, s.HostPort(), cmp.Or(s.Path, address.RootPath)}, [3]string{u.Scheme, u.Host, u.Path}, "net/http would call another server")
		if host, _ := url.PathUnescape(s.Host); host == s.Host && url.PathEscape(host) != host {
			return // a name that is not ASCII is written escaped
		}
		again, err := address.Parse(s.String())
		require.NoError(t, err)
		s.Web = false
		require.Equal(t, s, again)
	})
}
