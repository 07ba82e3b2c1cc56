package console

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"rollcall/integration"
	"rollcall/internal/testing/providertest"
)

const keycloakPassword = "password of the test"

func keycloakURL(t *testing.T) string {
	t.Helper()
	server := os.Getenv("ROLLCALL_TEST_KEYCLOAK")
	if server == "" {
		t.Skip("SKIP: set ROLLCALL_TEST_KEYCLOAK to the URL of a Keycloak on loopback, whose administrator is admin/admin")
	}
	return server
}

// keycloakRealm creates a realm with the recipes of the manual until the test ends. It returns the settings of its
// provider corp. Its user anna is in the group /team-shop, and ben in /contractors/team-shop.
func keycloakRealm(t *testing.T, server, consoleURL string) (corp, issuer string) {
	t.Helper()
	admin := func(method, path string, body any) {
		cli := oauth2.Config{ClientID: "admin-cli", Endpoint: oauth2.Endpoint{TokenURL: server + "/realms/master/protocol/openid-connect/token"}}
		ctx := context.WithoutCancel(t.Context()) // the clean-up needs it too
		token, err := cli.PasswordCredentialsToken(ctx, "admin", "admin")
		require.NoError(t, err)
		encoded, err := json.Marshal(body)
		require.NoError(t, err)
		request, err := http.NewRequestWithContext(ctx, method, server+"/admin/realms"+path, bytes.NewReader(encoded))
		require.NoError(t, err)
		request.Header.Set("Content-Type", "application/json")
		response, err := cli.Client(ctx, token).Do(request)
		require.NoError(t, err)
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body)
		require.Less(t, response.StatusCode, 300, "%s", text)
	}
	user := func(name, group string) object {
		return object{
			"username": name, "enabled": true, "email": name + "@example.com", "firstName": name, "lastName": "Test",
			"groups": []string{group}, "credentials": []object{{"type": "password", "value": keycloakPassword}},
		}
	}
	realm, secret := "rollcall-"+rand.Text(), keycloakPassword
	admin("POST", "", object{
		"realm": realm, "enabled": true,
		"groups": []object{{"name": "team-shop"}, {"name": "contractors", "subGroups": []object{{"name": "team-shop"}}}},
		"users":  []object{user("anna", "/team-shop"), user("ben", "/contractors/team-shop")},
		"clients": []object{{
			"clientId": "rollcall", "secret": secret, "redirectUris": []string{consoleURL},
			"directAccessGrantsEnabled": true, // for an ID token without a browser
			"attributes":                object{"pkce.code.challenge.method": "S256"},
			"protocolMappers": []object{{
				"name": "groups", "protocol": "openid-connect", "protocolMapper": "oidc-group-membership-mapper",
				"config": object{"claim.name": "groups", "full.path": "true", "id.token.claim": "true"},
			}},
		}, {
			"clientId": "checkout", "secret": secret, "serviceAccountsEnabled": true,
			"protocolMappers": []object{{
				"name": "audience", "protocol": "openid-connect", "protocolMapper": "oidc-audience-mapper",
				"config": object{"included.custom.audience": "rollcall-apps", "access.token.claim": "true"},
			}},
		}},
	})
	t.Cleanup(func() { admin("DELETE", "/"+realm, nil) })
	const settings = "corp:\n  type: oidc\n  issuer: %s/realms/%s\n  plain-text: true\n  client-id: rollcall\n  client-secret-file: %q\n  console-url: %s\n"
	return fmt.Sprintf(settings, server, realm, providertest.File(t, secret), consoleURL), server + "/realms/" + realm
}

func TestKeycloak_AcceptsAWorkload_ButNoTokenOfAPerson(t *testing.T) {
	corp, issuer := keycloakRealm(t, keycloakURL(t), "http://127.0.0.1/console/")
	endpoint := oauth2.Endpoint{TokenURL: issuer + "/protocol/openid-connect/token"}
	app := clientcredentials.Config{ClientID: "checkout", ClientSecret: keycloakPassword, TokenURL: endpoint.TokenURL}
	workload, err := app.Token(t.Context())
	require.NoError(t, err)
	people := oauth2.Config{ClientID: "rollcall", ClientSecret: keycloakPassword, Endpoint: endpoint}
	people.Scopes = []string{"openid"}
	person, err := people.PasswordCredentialsToken(t.Context(), "ben", keycloakPassword)
	require.NoError(t, err)

	const jwt = "%s:\n  type: jwt\n  issuer: %s\n  plain-text: true\n  audience: %s\n  groups-claim: client_id\n"
	apps, shared := fmt.Sprintf(jwt, "apps", issuer, "rollcall-apps"), fmt.Sprintf(jwt, "shared", issuer, "rollcall")
	n := integration.StartNode(t, integration.WithArgs("--providers-file", providertest.File(t, corp, apps, shared)))
	n.RequireTool(t, "role", "bind", "reader", "--provider", "apps", "--group", "checkout")
	n.RequireTool(t, "role", "bind", "reader", "--provider", "shared", "--subject", "*")
	session := func(token string) string {
		request, err := http.NewRequestWithContext(t.Context(), "GET", "http://"+n.Addr()+"/rollcall/v1/session", nil)
		require.NoError(t, err)
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body)
		return fmt.Sprint(response.StatusCode, " ", string(text))
	}
	require.Regexp(t, `^200 .*"roles":\["reader"\]`, session(workload.AccessToken))
	require.Regexp(t, "^401 .*kind is", session(fmt.Sprint(person.Extra("id_token"))))
	require.Regexp(t, "^401", session(person.AccessToken))
	n.RequireTool(t, "user", "logout", "apps/service-account-checkout")
	require.Regexp(t, "^401", session(workload.AccessToken))
}

func TestKeycloak_LoginThroughABalancer(t *testing.T) {
	server := keycloakURL(t)
	for name, prefix := range map[string]string{"root": "", "prefix": "/registry"} {
		t.Run(name, func(t *testing.T) {
			front := startBalancer(t, prefix)
			corp, _ := keycloakRealm(t, server, front.console)
			settings := providertest.File(t, corp)
			c := integration.StartCluster(t, 3, integration.WithArgs("--providers-file", settings))
			front.serve(c.Nodes...)
			n := c.Nodes[0]
			storeIn(t, n, "shop", "shop.txt", "of the shop")
			storeIn(t, n, "bank", "bank.txt", "of the bank")
			n.RequireTool(t, "role", "allow", "shop-team", "rw", "shop:*:*")
			bindGroup(t, n, "PUT", "shop-team", "/team-shop")
			logIn := func(user, shown string) *tab {
				b := newTab(t, front.console)
				b.visit("configurations?ns=shop")
				b.follow("Log in with corp", "Sign in to your account")
				b.fill("css=#username", user)
				b.fill("css=#password", keycloakPassword)
				b.follow("Sign In", shown)
				require.Equal(t, front.console+"#/configurations?ns=shop", eval[string](b, "location.href"))
				front.mu.Lock()
				defer front.mu.Unlock()
				require.NotNil(t, front.finished)
				require.NotSame(t, front.began, front.finished, "the callback reaches another node")
				return b
			}
			status := func(b *tab, namespace string) int {
				return eval[int](b, "fetch('../rollcall/v1/configs?namespace=' + %s).then((r) => r.status)", namespace)
			}

			anna := logIn("anna", "shop.txt")
			anna.sees("corp/anna")
			anna.visit("configurations?ns=bank")
			anna.sees("You may not read this in bank")
			for range c.Nodes {
				require.Equal(t, http.StatusOK, status(anna, "shop"))
				require.Equal(t, http.StatusForbidden, status(anna, "bank"))
			}

			ben := logIn("ben", "No binding gives you a role")
			ben.sees("Name ben", "Groups /contractors/team-shop")
			require.Equal(t, http.StatusUnauthorized, status(ben, "shop"))
			bindGroup(t, n, "PUT", "reader", "/contractors/team-shop")
			ben.follow("Try again", "shop.txt")

			anna.visit("configurations?ns=shop")
			anna.sees("shop.txt")
			bindGroup(t, n, "DELETE", "shop-team", "/team-shop")
			anna.sees("You have no access", "Name anna", "Groups /team-shop")
			anna.shoot("keycloak-unbound")
			require.NotContains(t, anna.text(), "shop.txt")
			for range c.Nodes {
				require.Equal(t, http.StatusForbidden, status(anna, "shop"))
			}
			anna.click("Log out")
			anna.sees("Log in with corp")
		})
	}
}
