package overview

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem"
	"rollcall/naming"
)

func TestDNSClash_NeedsPermissionForBothServices(t *testing.T) {
	t.Parallel()
	key := func(name string) naming.ServiceKey { return naming.ServiceKey{Namespace: "a", Group: "g", Name: name} }
	clash := condition(problem.DNSClash, problem.Subject{Key: key("DB"), Other: key("db")})
	require.Len(t, onTwoNodes(Reader{Configs: naming.AllVisible(), Services: naming.AllVisible()}, nil, clash), 1)
	onlyOne := Reader{Configs: naming.AllVisible(), Services: naming.VisibleIf(func(k naming.ServiceKey) bool {
		return k == key("DB")
	})}
	require.Empty(t, onTwoNodes(onlyOne, nil, clash))
}
