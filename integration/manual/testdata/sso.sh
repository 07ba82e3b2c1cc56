base64url() { openssl base64 -A | tr '+/' '-_' | tr -d =; }

# issue_token: writes the public key ci.pem, and job.jwt with its signature.
issue_token() {
  local claims signed
  openssl genpkey -algorithm ed25519 -out ci.key && openssl pkey -in ci.key -pubout -out ci.pem || return
  claims=$(jq -cn '{iss: "https://ci.example.com", aud: "rollcall", sub: "deploy-shop", iat: (now | floor), exp: (now + 3600 | floor)}')
  signed=$(printf '{"alg":"EdDSA"}' | base64url).$(printf %s "$claims" | base64url)
  printf %s "$signed" >signed
  echo "$signed.$(openssl pkeyutl -sign -rawin -inkey ci.key -in signed | base64url)" >job.jwt
}

# add_recipes: adds the other providers of the page, so that one restart is enough. Their hosts and files become local ones.
add_recipes() {
  sed -n '/^```yaml/,/^```$/{/^```/!p}' "$REPOSITORY/docs/operate/sso.md" |
    sed -E 's#://[a-z0-9.]+#://127.0.0.1#g; s#(ca-file:).*#\1 /etc/rollcall/ca.pem#' |
    sed -E 's#((secret|password|token)-file:).*#\1 /etc/rollcall/provider-secret#' >>providers.yaml
  mkdir -p production/files && cp production/ca.pem production/files && echo secret >production/files/provider-secret
}
