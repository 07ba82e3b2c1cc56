package provider

import (
	"errors"
	"fmt"
	"strings"

	"rollcall/api"
	"rollcall/internal/problem"
)

// Kinds of tokens. An issuer signs all kinds with the same keys (RFC 8725, 3.11 and 3.12).
const (
	kindAccess = "access"
	kindID     = "id"
)

// kind returns the kind that a token declares; empty for a plain JWT.
func (s signedToken) kind() string {
	media := strings.TrimPrefix(strings.ToLower(s.header.text("typ")), "application/")
	switch {
	case s.content["events"] != nil: // RFC 8417, which includes logout tokens
		return "event"
	case media == "at+jwt": // RFC 9068
		return kindAccess
	case media == "id_token+jwt":
		return kindID
	case strings.HasSuffix(media, "+jwt"):
		return media
	}
	for _, claim := range []string{"typ", "token_use"} { // of Keycloak and Amazon Cognito
		switch kind := strings.ToLower(s.content.text(claim)); kind {
		case "bearer":
			return kindAccess
		case kindAccess, kindID, "logout", "refresh", "offline":
			return kind
		}
	}
	return ""
}

// checkWorkloadToken refuses a valid JWT that was issued for another purpose.
func (i *issuer) checkWorkloadToken(s signedToken) error {
	const next = "send the access token of a workload"
	kind := s.kind()
	hashed := s.content["at_hash"] != nil || s.content["c_hash"] != nil // some issuers also give these to workloads
	likeIDToken := s.content["nonce"] != nil || i.sharesAudience && hashed
	switch {
	case kind != "" && kind != kindAccess:
		return fmt.Errorf("the token's kind is %.64q: %s", kind, next)
	case kind == "" && likeIDToken:
		return errors.New("the token has the claim nonce, at_hash or c_hash of a person's ID token: " + next)
	case i.sharesAudience && s.content.text("azp") == i.Audience && s.content["client_id"] == nil:
		return fmt.Errorf("the token was issued to the client %q, with which people log in: %s", i.Audience, next)
	}
	return nil
}

// checkIDToken has the checks of OpenID Connect Core 2 and 3.1.3.7 that the library leaves out.
func (i *issuer) checkIDToken(s signedToken, nonce string) error {
	kind, party := s.kind(), s.content.text("azp")
	checksParty := party != "" || len(s.Audience) > 1 // azp is optional with a single audience
	switch {
	case kind != "" && kind != kindID:
		return fmt.Errorf("the provider sent no ID token: its kind is %.64q", kind)
	case s.Nonce != nonce:
		return errors.New("the ID token has the nonce of another login")
	case s.IssuedAt.IsZero():
		return errors.New("the ID token has no claim iat")
	case checksParty && party != i.ClientID:
		return fmt.Errorf("the ID token may be another client's: azp is %.100q, and must be %q", party, i.ClientID)
	}
	return nil
}

// findSharedAudience warns if the tokens of people have the audience of workloads.
func (i *issuer) findSharedAudience(all []Config) {
	for _, c := range all {
		if c.Type == api.ProviderOIDC && c.Issuer == i.Issuer && c.ClientID == i.Audience {
			i.sharesAudience = true
			advice := fmt.Sprintf("the audience of the provider %s is the client-id of %s, so a person's token may "+
				"pass for a workload's: give workloads their own audience", i.Name, c.Name)
			problem.SettingDoubtful.Raise(i.log, problem.Named(advice), "advice", advice)
		}
	}
}
