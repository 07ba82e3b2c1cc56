package access

import (
	"testing"

	"rollcall/internal/account"

	"github.com/stretchr/testify/require"
)

func TestCheckPassword_NamesTheRuleThatFailed(t *testing.T) {
	for text, rule := range map[string]string{
		"x7-kq2": "10 characters", "xyxyxyxyxyxy": "6 different", "with-Anna-x7k": "name of the user", "my-Qwerty-x7k": "none of",
	} {
		require.ErrorContains(t, account.CheckPassword("anna", text), rule)
	}
}
