package gray

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func decoded(t *testing.T, addresses string) (s Set) {
	t.Helper()
	text, err := json.Marshal(Set{{Number: 2, Rule: Rule{Addresses: addresses}}, {Number: 1}})
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &s))
	return s
}

func TestChoose_MatchesAddressesInAnySpellingAndNetworks(t *testing.T) {
	t.Parallel()
	s := decoded(t, "10.0.0.1, ::ffff:10.0.0.2,10.1.2.3/16,2001:DB8::1,fd00::/8,fe80::1%eth0,fe80::2,host,10.9.0.0/99,")
	for address, gray := range map[string]bool{
		"10.0.0.1": true, "::ffff:10.0.0.1": true, "10.0.0.2": true, "10.1.200.1": true, "2001:db8:0::1": true, "fd12::1": true,
		"fe80::1%eth0": true, "fe80::2%eth1": true, "host": true,
		"10.0.0.3": false, "10.2.0.1": false, "10.9.0.1": false, "2001:db8::2": false, "fe80::1": false, "other": false, "": false,
		"253.0.0.1": false, "a01::1": false, // the leading bits of a network of the other family
	} {
		require.Equal(t, gray, s.Choose(&Client{Address: address}).Number == 2, address)
	}
}

func TestChoose_ParsesARuleOnce(t *testing.T) {
	t.Parallel()
	s, client := decoded(t, "10.0.0.1"), &Client{Address: "10.0.0.1"}
	first := s.Choose(client).parsedAddresses()
	s[0].Rule.Addresses = "not read again"
	require.Equal(t, int64(2), s.Choose(client).Number)
	require.Same(t, first, s.Choose(client).parsedAddresses())
}
