package cli

import (
	"bytes"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
)

func TestNewPassword_BlankAtAnEndGetsAWarning(t *testing.T) {
	t.Parallel()
	for text, warned := range map[string]bool{"correct horse ": true, " correct horse": true, "correct horse": false} {
		var errs bytes.Buffer
		c := new(cobra.Command)
		c.SetErr(&errs)
		c.SetIn(strings.NewReader(text + "\n"))
		password, err := new(Env).ReadNewPassword(c, "-")
		require.NoError(t, err)
		require.Equal(t, text, password)
		require.Equal(t, warned, strings.Contains(errs.String(), "space"))
	}
}
