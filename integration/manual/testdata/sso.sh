. "$REPOSITORY/integration/manual/testdata/terminals.sh"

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

# add_recipe: restarts the node with the provider of recipe.yaml, whose hosts and files become local ones.
add_recipe() {
  rollcall ca >ca.pem && echo secret >provider-secret || return
  sed -E 's#://[a-z0-9.]+#://127.0.0.1#g; s#(ca-file:).*#\1 ca.pem#; s#((secret|password|token)-file:).*#\1 provider-secret#' \
    recipe.yaml >>providers.yaml
  stop n1 && node --providers-file providers.yaml
}
