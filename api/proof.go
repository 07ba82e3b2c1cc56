package api

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
)

// Proof shows a caller, before it sends a token, that a server holds the keys of a cluster. A stranger
// can pass on the proof of a node, but cannot put its own address into it.
type Proof struct {
	Address   string `json:"address"`             // ip:port at which the node accepted the connection
	Key       []byte `json:"key,omitempty"`       // public Ed25519 key of the cluster; none before the first login
	Signature []byte `json:"signature,omitempty"` // of Message
	Operator  []byte `json:"operator,omitempty"`  // see OperatorMAC
}

// ProvenToken is part of the operator's token of each node that gives proofs.
const ProvenToken = "proven-"

// Message returns what a node signs for the random text of a caller.
func (p Proof) Message(nonce string) []byte {
	return []byte("rollcall proof\n" + p.Address + "\n" + nonce)
}

// Signed reports whether the owner of Key has made the proof for this nonce.
func (p Proof) Signed(nonce string) bool {
	return len(p.Key) == ed25519.PublicKeySize && ed25519.Verify(p.Key, p.Message(nonce), p.Signature)
}

// OperatorMAC returns the HMAC of Message with the operator's token of a node.
func (p Proof) OperatorMAC(nonce, token string) []byte {
	mac := hmac.New(sha256.New, []byte(token))
	_, _ = mac.Write(p.Message(nonce))
	return mac.Sum(nil)
}
