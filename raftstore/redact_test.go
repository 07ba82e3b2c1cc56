package raftstore

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRedacted_LinesOfOlderPrograms_LoseChecksumsAndPasswords(t *testing.T) {
	for stored, want := range map[string]string{
		`{"md5":"0f","version":2}`:                            `{"version":2}`,
		`{"metadata":{"db":"mysql://u:pw@db","zone":"a"}}`:    `{"metadata":{"db":"***","zone":"a"}}`,
		`{"metadata":{"cookie":"pw","md5":"0f"}}`:             `{"metadata":{"cookie":"***","md5":"0f"}}`,
		`{"author":"dev","note":"use redis://:pw@cache now"}`: `{"author":"dev","note":"use redis://******@cache now"}`,
		`{"metadata":{"home":"http://wiki:8080/a@b"}}`:        `{"metadata":{"home":"http://wiki:8080/a@b"}}`,
		`"{\"a\":\"x://u:pw@db/\",\"b\":\"x://u:pw..."`:       `"{\"a\":\"x://******@db/\",\"b\":\"x://******"`,
	} {
		require.JSONEq(t, want, string(redacted([]byte(stored))), stored)
		require.Equal(t, want, string(redacted([]byte(want))), "each start applies it again")
	}
}
