package paging

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func FuzzRead(f *testing.F) {
	type position struct{ Name string }
	f.Add(Cursor(position{"a"}))
	f.Fuzz(func(t *testing.T, cursor string) {
		if _, after, err := Read[position](api.Page{After: cursor}); err == nil {
			_, again, err := Read[position](api.Page{After: Cursor(after)})
			require.NoError(t, err)
			require.Equal(t, after, again)
		}
	})
}
