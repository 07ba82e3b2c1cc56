package provider

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-jose/go-jose/v4"

	"rollcall/internal/text/textfile"
)

// keySet has the public keys of an issuer. A key from a PEM file has no id.
type keySet []jose.JSONWebKey

// errNoKeys means that a key set is valid, and withdraws all keys.
var errNoKeys = errors.New("has no public key for signatures")

func (s keySet) matching(id string) keySet {
	return slices.DeleteFunc(slices.Clone(s), func(k jose.JSONWebKey) bool { return id != "" && k.KeyID != "" && k.KeyID != id })
}

// signer returns the thumbprint of the key that has signed a token; empty if there is none.
func (s keySet) signer(token *jose.JSONWebSignature) string {
	for _, k := range s.matching(token.Signatures[0].Header.KeyID) {
		if _, err := token.Verify(k.Key); err == nil {
			return thumbprint(k)
		}
	}
	return ""
}

// thumbprint identifies a key by its content, because an id may be missing or used again.
func thumbprint(k jose.JSONWebKey) string {
	encoded, _ := x509.MarshalPKIXPublicKey(k.Key) // it fails only for a key that verifies no token
	return fmt.Sprintf("%.12x", sha256.Sum256(encoded))
}

// parseKeySet reads a JWKS, without the keys that cannot verify a signature. Its error continues the name of the source.
func parseKeySet(content []byte) (keys keySet, _ error) {
	var set struct{ Keys json.RawMessage } // a missing list, as in an error response, is not an empty one
	var list []json.RawMessage
	if json.Unmarshal(content, &set) != nil || json.Unmarshal(set.Keys, &list) != nil {
		return nil, errors.New("is not a JSON Web Key Set")
	}
	for _, raw := range list {
		var k jose.JSONWebKey
		if k.UnmarshalJSON(raw) == nil && k.IsPublic() && k.Use != "enc" {
			keys = append(keys, k)
		}
	}
	if len(keys) == 0 {
		return nil, errNoKeys
	}
	return keys, nil
}

// readKeysFile reads a JWKS, or public keys and certificates as PEM.
func readKeysFile(path string) (keys keySet, _ error) {
	text, err := textfile.ASCII(path)
	if err != nil {
		return nil, fmt.Errorf("keys-file: %w", err)
	}
	if !strings.Contains(text, "-----BEGIN") {
		keys, err = parseKeySet([]byte(text))
		if err != nil {
			return nil, fmt.Errorf("keys-file: %s %w: name a JWKS, or a PEM file with public keys", path, err)
		}
		return keys, nil
	}
	rest, err := textfile.PEM(path)
	if err != nil {
		return nil, fmt.Errorf("keys-file: %w", err)
	}
	for block, rest := pem.Decode(rest); block != nil; block, rest = pem.Decode(rest) {
		key, err := x509.ParsePKIXPublicKey(block.Bytes)
		if certificate, other := x509.ParseCertificate(block.Bytes); other == nil {
			key, err = certificate.PublicKey, nil
		}
		if err != nil {
			return nil, fmt.Errorf("keys-file: %s has a block %q: it must have only public keys and certificates", path, block.Type)
		}
		keys = append(keys, jose.JSONWebKey{Key: key})
	}
	return keys, nil
}
