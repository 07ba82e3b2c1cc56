package provider

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	"github.com/golang-jwt/jwt/v5"

	"rollcall/api"
)

// ClockSkew is the time by which the clock of an issuer may be ahead. The library alone allows five minutes.
const ClockSkew = 30 * time.Second

// Workload is the owner of a valid JWT.
type Workload struct {
	api.ProviderIdentity
	Issued, Expires time.Time // Issued is zero if the token does not tell
	Basis           Basis
}

// MaxToken is the size limit of a JWT in bytes. A JWT is decoded before its signature can be checked.
const MaxToken = 64 << 10

// issuerOf returns the issuer that a token names; empty for any other text, and for the tokens of Rollcall and Nacos.
func issuerOf(token string) string {
	if len(token) > MaxToken {
		return ""
	}
	var named jwt.RegisteredClaims
	_, _, _ = jwt.NewParser().ParseUnverified(token, &named) // a malformed token names none
	return named.Issuer
}

// Recognizes reports whether a text is the JWT of an issuer, and this node has providers of workloads.
func (s *Set) Recognizes(token string) bool {
	return slices.ContainsFunc(s.issuers, func(i *issuer) bool { return i.Type == api.ProviderJWT }) && issuerOf(token) != ""
}

// VerifyToken returns the owner of a JWT. Of several providers with its issuer, the first that accepts it applies.
// It blocks only to fetch the keys if none of them fits.
func (s *Set) VerifyToken(ctx context.Context, token string) (Workload, error) {
	var errs []error
	named := issuerOf(token)
	for _, i := range s.issuers {
		if i.Type != api.ProviderJWT || i.Issuer != named {
			continue
		}
		w, err := i.workload(ctx, token, nil)
		if err == nil {
			return w, nil
		}
		errs = append(errs, err)
	}
	return Workload{}, cmp.Or(errors.Join(errs...), fmt.Errorf("no provider of type jwt has the issuer of the token, %.200q", named))
}

func (i *issuer) workload(ctx context.Context, token string, t *trace) (Workload, error) {
	s, err := i.verify(ctx, token, i.Audience, t)
	if err == nil {
		err = i.checkWorkloadToken(s)
	}
	if err != nil {
		return Workload{}, err
	}
	id, err := i.identity(s.Subject, s.content, t)
	return Workload{id, s.IssuedAt, s.Expiry, i.basis(s.key)}, err
}

// signedToken is a valid JWT of any kind.
type signedToken struct {
	*oidc.IDToken
	header, content claims
	key             string // thumbprint
}

// verify checks the algorithm, the signature, the issuer, the audience and the times of a JWT.
func (i *issuer) verify(ctx context.Context, token, audience string, t *trace) (none signedToken, _ error) {
	algorithms := []string{oidc.RS256, oidc.RS384, oidc.RS512, oidc.PS256, oidc.PS384, oidc.PS512, oidc.ES256, oidc.ES384, oidc.ES512, oidc.EdDSA}
	var named jwt.RegisteredClaims
	parsed, _, err := jwt.NewParser().ParseUnverified(token, &named)
	switch {
	case err != nil:
		return none, fmt.Errorf("the token is not a JWT: %.200s", err.Error())
	case !slices.Contains(algorithms, parsed.Method.Alg()):
		return none, fmt.Errorf("the algorithm of the token is %s: it must be one of %s", parsed.Method.Alg(), strings.Join(algorithms, ", "))
	case named.ExpiresAt == nil:
		return none, errors.New("the token has no expiry")
	case named.NotBefore != nil && time.Until(named.NotBefore.Time) > ClockSkew:
		return none, fmt.Errorf("the token is not valid before %s: check the clocks", named.NotBefore.UTC().Format(time.RFC3339))
	}
	t.step("the token has the issuer %q and the audience %q", named.Issuer, []string(named.Audience))
	algorithm := jose.SignatureAlgorithm(parsed.Method.Alg())
	signature, err := jose.ParseSignedCompact(token, []jose.SignatureAlgorithm{algorithm})
	if err != nil {
		return none, fmt.Errorf("the token is not a JWT: %.200s", err.Error())
	}
	key, err := i.signer(signature, t)
	if err != nil {
		return none, err
	}
	// The signature is checked above, because the library does not tell which key has made it.
	config := &oidc.Config{ClientID: audience, SupportedSigningAlgs: algorithms, InsecureSkipSignatureCheck: true}
	verified, err := oidc.NewVerifier(i.Issuer, nil, config).Verify(ctx, token)
	if expired, ok := errors.AsType[*oidc.TokenExpiredError](err); ok {
		return none, fmt.Errorf("%w at %s", ErrExpired, expired.Expiry.UTC().Format(time.RFC3339))
	}
	var content claims
	if err == nil {
		err = verified.Claims(&content)
	}
	if err != nil {
		return none, fmt.Errorf("%.300s", err.Error())
	}
	t.step("signature, issuer and audience are valid; the token expires at %s", verified.Expiry.UTC().Format(time.RFC3339))
	return signedToken{verified, parsed.Header, content, key}, nil
}

// identity reads the name and the groups.
func (i *issuer) identity(subject string, content claims, t *trace) (api.ProviderIdentity, error) {
	t.step("the claims are %s", strings.Join(slices.Sorted(maps.Keys(content)), ", "))
	name := content.text(i.NameClaim)
	if i.NameClaim == "" {
		name = content.text("preferred_username")
	}
	unverified := fmt.Sprint(content["email_verified"]) == "false" // a boolean or a string
	if i.NameClaim == "" && i.Type == api.ProviderOIDC && !unverified {
		name = cmp.Or(name, content.text("email"))
	}
	if content.find(i.GroupsClaim) == nil {
		t.step("there is no claim %s: set groups-claim, or add the claim at the provider", i.GroupsClaim)
	}
	id, err := newIdentity(i.Name, subject, cmp.Or(name, subject), content.texts(i.GroupsClaim))
	id.GroupsOmitted = content.omits(i.GroupsClaim)
	return id, err
}

// claims are the content of a token.
type claims map[string]any

// find returns a claim. Dots lead into nested objects, but may also be part of a name, as in kubernetes.io.namespace.
func (c claims) find(path string) any {
	if value, ok := c[path]; ok {
		return value
	}
	for at, r := range path {
		if inner, ok := c[path[:at]].(map[string]any); ok && r == '.' {
			return claims(inner).find(path[at+1:])
		}
	}
	return nil
}

func (c claims) text(path string) string {
	text, _ := c.find(path).(string)
	return text
}

// texts returns a list of strings, or a single one.
func (c claims) texts(path string) (out []string) {
	values, isList := c.find(path).([]any)
	if !isList {
		values = []any{c.find(path)}
	}
	for _, v := range values {
		if text, _ := v.(string); text != "" {
			out = append(out, text)
		}
	}
	return out
}

// omits reports whether the issuer has left a claim out for its size, as Microsoft Entra ID does with many groups.
func (c claims) omits(path string) bool {
	return c.find(path) == nil && (c.find("_claim_names."+path) != nil || path == "groups" && c["hasgroups"] != nil)
}
