package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

const providerValues = `providers:
  corp:
    type: oidc
    issuer: https://sso.example.com/realms/corp
    client-id: "123456789012345678"
    client-secret-file: /providers/client-secret
    console-url: https://rollcall.example.com/console/
  dir:
    type: ldap
    servers: [ldaps://a.example.com, ldap://b.example.com]
    plain-text: false
    ca-file: /providers/ca.crt
    bind-dn: cn=rollcall,dc=example,dc=com
    bind-password-file: /providers/bind-password
    user-base: ou=people,dc=example,dc=com
    user-filter: (&(objectClass=person)(uid={name}))
providerFiles:
  - secret: {name: rollcall-sso}
  - configMap: {name: corp-ca}
  - serviceAccountToken: {path: token}
`

func TestHelm_Providers(t *testing.T) {
	Long(t)
	t.Parallel()
	const set = "StatefulSet/rollcall"
	values := "--values=" + TextFile(t, providerValues)
	m := renderChart(t, values)
	mount := m[set].Get(containerPath + `volumeMounts.#(mountPath=="/providers").name`)
	require.JSONEq(t, `[{"secret":{"name":"rollcall-sso"}}, {"configMap":{"name":"corp-ca"}}, {"serviceAccountToken":{"path":"token"}}]`,
		m[set].Get(podPath+"volumes.#(name=="+mount.Raw+").projected.sources").Raw)
	require.NotEqual(t, m[set].Get("spec.template").Raw,
		renderChart(t, values, "--set", "providers.dir.timeout=5s")[set].Get("spec.template").Raw, "a change restarts the pods")
	require.NotContains(t, strings.ToLower(renderChart(t, "--set", "providers=null,providerFiles=null")[set].Raw), "providers")

	root := t.TempDir()
	args, env := m.container(t, root, "rollcall-0", "127.0.0.1")
	write := func(path, content string) {
		require.NoError(t, os.WriteFile(filepath.Join(root, path), []byte(content), 0o600))
	}
	write("config/providers.yaml",
		strings.ReplaceAll(FileText(t, root+"/config/providers.yaml"), "/providers/", root+"/providers/"))
	validate := func() (string, error) {
		path, err := Binary()
		require.NoError(t, err)
		cmd := exec.CommandContext(t.Context(), path, append([]string{"config", "validate"}, args...)...)
		cmd.Env = env
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	out, err := validate()
	require.Error(t, err)
	require.Contains(t, out, "client-secret-file", "the node reads the providers")
	write("providers/client-secret", "secret")
	write("providers/bind-password", "secret")
	write("providers/ca.crt", FileText(t, NewCertificate(t).CA))
	out, err = validate()
	require.NoError(t, err, out)

	for change, want := range map[string]string{
		"settings.providers-file=/a":      "remove one of them",
		"providerFiles=null":              "providers.corp.client-secret-file is /providers/client-secret, but providerFiles is empty",
		"providerFiles[0].secrets.name=a": "secrets",
		"providers.corp.client-id=1234":   "client-id",
		"providers.corp.type=saml":        "oidc",
	} {
		_, err := helm(t, "template", "rollcall", chartDir, values, "--set", change)
		require.ErrorContains(t, err, want, change)
	}
}
