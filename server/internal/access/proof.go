package access

import (
	"crypto/ed25519"

	"rollcall/api"
)

// Prove answers the nonce of a caller whose connection arrived at an address. It does not block, and
// leaves out the signature while this node lacks the key of the authority.
func (g *Guard) Prove(nonce, address string) api.Proof {
	p := api.Proof{Address: address}
	if seed, err := g.Derive("proof of the cluster"); err == nil {
		key := ed25519.NewKeyFromSeed(seed)
		p.Key, p.Signature = key[ed25519.SeedSize:], ed25519.Sign(key, p.Message(nonce))
	}
	if g.cfg.OperatorToken != "" {
		p.Operator = p.OperatorMAC(nonce, g.cfg.OperatorToken)
	}
	return p
}
