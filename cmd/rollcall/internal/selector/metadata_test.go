package selector

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/cli"
)

func TestMetadataFlag_Forms(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"a=b,c=d": "a=b c=d", "a=b, c=d": "a=b c=d", "a=x,y,c=": "a=x,y c=", "a=YQ==": `a="YQ=="`, "a=b c=d": `a="b c=d"`, `{"a":"b,c=d"}`: `a="b,c=d"`,
		"dsn=host=db1,port=5432": `dsn="host=db1,port=5432"`, "url=http://h/?a=1,b=2": `url="http://h/?a=1,b=2"`,
		"a=b,c=d=e": `a="b,c=d=e"`, "a,b=c": "a,b=c", "{a}=b": "{a}=b",
	} {
		got, err := Pairs([]string{text})
		require.NoError(t, err, text)
		require.Equal(t, want, MetadataText(got), text)
	}
	for _, text := range []string{"a", "=b", `{"a":1}`, `{"a":"b=c"`, "{a}"} {
		_, err := Pairs([]string{text})
		require.Equal(t, 2, cli.ExitCode(err), text)
	}
	changes, err := MetadataChanges([]string{"dn=cn=a,ou=b", "old-"})
	require.NoError(t, err)
	require.Equal(t, map[string]*string{"dn": new("cn=a,ou=b"), "old": nil}, changes)
	for _, text := range []string{"old-,a=b", "a=b,old-"} {
		_, err := MetadataChanges([]string{text})
		require.Equal(t, 2, cli.ExitCode(err), text)
	}
}
