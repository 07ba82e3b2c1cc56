package provider

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"golang.org/x/oauth2"
)

// authStyle returns how to send the client secret. Without a style, the library sends a code again after any failure.
// If discovery allows both styles, a client may still have only one, so a refusal changes it for the next login.
func (i *issuer) authStyle(m metadata) oauth2.AuthStyle {
	basic := slices.Contains(m.AuthMethods, "client_secret_basic")
	post := slices.Contains(m.AuthMethods, "client_secret_post")
	if post == basic { // discovery lists both or neither
		post = i.triesPost.Load()
	}
	if post {
		return oauth2.AuthStyleInParams
	}
	return oauth2.AuthStyleInHeader
}

// exchange sends an authorization code to the provider, exactly once.
func (i *issuer) exchange(
	ctx context.Context, config *oauth2.Config, m metadata, code, verifier string,
) (*oauth2.Token, error) {
	config.Endpoint.AuthStyle = i.authStyle(m)
	tokens, err := config.Exchange(ctx, code, oauth2.VerifierOption(verifier))
	refusal, answered := errors.AsType[*oauth2.RetrieveError](err)
	switch {
	case err == nil:
		return tokens, nil
	case errors.Is(err, context.DeadlineExceeded):
		const text = "%w: %s has not responded within %v: check the provider, or raise timeout in the providers file"
		return nil, fmt.Errorf(text, ErrUnavailable, config.Endpoint.TokenURL, i.Timeout)
	case !answered || refusal.Response.StatusCode >= http.StatusTooManyRequests:
	case refusal.Response.StatusCode == http.StatusUnauthorized || refusal.ErrorCode == "invalid_client":
		i.triesPost.Store(config.Endpoint.AuthStyle == oauth2.AuthStyleInHeader)
		const text = "the provider refuses the client with %.100q: %.200q. Try again, then check its id and secret"
		return nil, fmt.Errorf(text, refusal.ErrorCode, refusal.ErrorDescription)
	case refusal.ErrorCode != "":
		const text = "the provider refuses the code with %.100q: %.200q"
		return nil, fmt.Errorf(text, refusal.ErrorCode, refusal.ErrorDescription)
	}
	return nil, fmt.Errorf("%w: %.300s", ErrUnavailable, err.Error())
}
