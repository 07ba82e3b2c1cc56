package provider

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/text/textfile"
)

// terminalPrefix begins the state of a login of the command line. The console then shows the callback for copying.
const terminalPrefix = "terminal."

// Begin returns the URL at which a person logs in, and the secret that [Set.Finish] needs.
func (s *Set) Begin(ctx context.Context, start api.LoginStart) (api.PendingLogin, error) {
	if err := s.Require(start.Provider, api.ProviderOIDC); err != nil {
		return api.PendingLogin{}, err
	}
	i, secret := s.issuer(start.Provider), rand.Text()
	config, _, err := i.oauth(ctx)
	if err != nil {
		if ctx.Err() == nil {
			i.report(i.log, problem.ProviderDown, err)
		}
		return api.PendingLogin{}, err
	}
	state := i.derive("state", secret)
	if start.Terminal {
		state = terminalPrefix + state
	}
	at := config.AuthCodeURL(state, oidc.Nonce(i.derive("nonce", secret)), oauth2.S256ChallengeOption(i.derive("verifier", secret)))
	return api.PendingLogin{URL: at, Secret: secret}, nil
}

// Finish returns the person who has logged in.
func (s *Set) Finish(ctx context.Context, l api.Login) (api.ProviderIdentity, error) {
	if err := s.Require(l.Provider, api.ProviderOIDC); err != nil {
		return api.ProviderIdentity{}, err
	}
	i := s.issuer(l.Provider)
	id, err := i.finish(ctx, l, nil)
	switch {
	case ctx.Err() != nil:
	case err == nil || errors.Is(err, ErrUnavailable):
		i.report(i.log, problem.ProviderDown, err)
	default:
		problem.ProviderLoginFailed.Seen(i.log, problem.Named(i.Name), err, "provider", i.Name)
	}
	return id, err
}

func (i *issuer) derive(purpose, secret string) string {
	sum := sha256.Sum256([]byte(purpose + " " + i.Name + " " + secret))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// oauth returns the settings of the client. It blocks only while no discovery has succeeded.
func (i *issuer) oauth(ctx context.Context) (*oauth2.Config, *oidc.Provider, error) {
	secret, err := textfile.Line(i.ClientSecretFile)
	p := i.discovered.Load()
	if err == nil && p == nil {
		p, err = i.discover(ctx)
	}
	if err == nil {
		if _, valid := webURL(strings.Split(p.Endpoint().AuthURL, "?")[0]); !valid { // a browser will open it
			err = errors.New("its authorization_endpoint is no HTTP URL")
		}
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	scopes := slices.DeleteFunc(slices.Clone(i.Scopes), func(s string) bool { return s == oidc.ScopeOpenID })
	return &oauth2.Config{
		ClientID: i.ClientID, ClientSecret: secret, Endpoint: p.Endpoint(), RedirectURL: i.ConsoleURL,
		Scopes: append([]string{oidc.ScopeOpenID}, scopes...),
	}, p, nil
}

// code returns the authorization code of a callback, which is a URL or only its query.
func (i *issuer) code(l api.Login, m metadata) (string, error) {
	query, _, _ := strings.Cut(strings.TrimSpace(l.Callback), "#")
	values, _ := url.ParseQuery(query[strings.Index(query, "?")+1:]) // a damaged parameter counts as missing
	state := strings.TrimPrefix(values.Get("state"), terminalPrefix)
	switch {
	case l.Secret == "" || state != i.derive("state", l.Secret):
		return "", errors.New("the state belongs to another login, or is incomplete")
	case values.Has("iss") && values.Get("iss") != i.Issuer: // RFC 9207
		return "", errors.New("the callback comes from another issuer")
	case values.Has("error"):
		return "", fmt.Errorf("the provider reports %.100q: %.200q", values.Get("error"), values.Get("error_description"))
	case m.SendsIssuer && !values.Has("iss"):
		return "", errors.New("the callback lacks the parameter iss, which this provider always sends")
	case values.Get("code") == "":
		return "", errors.New("the callback has no code")
	}
	// At another node, the provider refuses the second use of the code.
	if used, _ := i.usedStates.ContainsOrAdd(state, struct{}{}); used {
		return "", errors.New("the state was used already")
	}
	return values.Get("code"), nil
}

func (i *issuer) finish(ctx context.Context, l api.Login, t *trace) (id api.ProviderIdentity, _ error) {
	config, p, err := i.oauth(ctx) // first, so that a test without a callback shows why no login can begin
	if err != nil {
		return id, err
	}
	code, err := i.code(l, metadataOf(p))
	if err != nil {
		return id, err
	}
	t.step("the callback has the state of this login, and a code")
	ctx = oidc.ClientContext(ctx, i.client)
	tokens, err := i.exchange(ctx, config, metadataOf(p), code, i.derive("verifier", l.Secret))
	if err != nil {
		return id, err
	}
	t.step("%s has exchanged the code for tokens", config.Endpoint.TokenURL)
	raw, _ := tokens.Extra("id_token").(string)
	verified, err := i.verify(ctx, raw, i.ClientID, t)
	if err != nil {
		return id, fmt.Errorf("ID token: %w", err)
	}
	if err := i.checkIDToken(verified, i.derive("nonce", l.Secret)); err != nil {
		return id, err
	}
	content := verified.content
	if content.find(i.GroupsClaim) == nil && !content.omits(i.GroupsClaim) && p.UserInfoEndpoint() != "" {
		more, err := userInfo(ctx, p, tokens, verified.Subject)
		if err != nil {
			t.step("the ID token has no groups, and userinfo has failed: %.300s", err.Error())
			problem.UserInfoFailed.Seen(i.log, problem.Named(i.Name), err, "provider", i.Name) // only a login can retry
		} else {
			i.report(i.log, problem.UserInfoFailed, nil)
			t.step("the ID token has no groups, so the claims of userinfo are added")
			maps.Copy(more, content)
			content = more
		}
	}
	return i.identity(verified.Subject, content, t)
}

func userInfo(ctx context.Context, p *oidc.Provider, tokens *oauth2.Token, subject string) (content claims, _ error) {
	info, err := p.UserInfo(ctx, oauth2.StaticTokenSource(tokens))
	if err != nil {
		return nil, err
	}
	if info.Subject != subject {
		return nil, errors.New("it describes another subject")
	}
	err = info.Claims(&content)
	return content, err
}
