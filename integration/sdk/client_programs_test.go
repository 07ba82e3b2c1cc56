package sdk

import (
	"debug/buildinfo"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// runIn runs a command in a folder and returns its output.
func runIn(t *testing.T, dir string, command ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s: %s", command, out)
	return string(out)
}

// runUntilListed runs a program until the end of the test, and waits until the node lists it in the service orders.
func runUntilListed(t *testing.T, n *Node, program string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program)
	cmd.Dir, cmd.Env, cmd.Stderr = filepath.Dir(program), append(os.Environ(), "ROLLCALL_SERVER="+n.Addr()), t.Output()
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	Eventually(t, 4*Soon, func() error {
		if len(List(t, n, Params{"serviceName": "orders"}).Hosts) != 1 {
			return errIncomplete
		}
		return nil
	})
}

// The lines of docs/use/go-sdk.md give the SDK to a module outside the checkout. They clone the last commit.
func TestClientModule_FromTheLinesOfTheManual(t *testing.T) {
	OnlyAtFullSize(t)
	Alone(t) // the compiler would starve the nodes of other tests
	root, err := ModuleDir()
	require.NoError(t, err)
	page, err := os.ReadFile(filepath.Join(root, "docs", "use", "go-sdk.md"))
	require.NoError(t, err)
	lines := regexp.MustCompile("(?s)```sh\n(git clone .*?)```").FindSubmatch(page)
	require.NotNil(t, lines)

	app := filepath.Join(t.TempDir(), "app")
	require.NoError(t, os.CopyFS(app, os.DirFS(filepath.Join(root, "examples", "provider"))))
	runIn(t, app, "go", "mod", "init", "example.com/app")
	runIn(t, app, "env", "ROLLCALL_URL=file://"+root, "sh", "-ec", string(lines[1]))
	runIn(t, app, "go", "build", "-o", "provider", ".")
	runUntilListed(t, StartNode(t), filepath.Join(app, "provider"))

	// Without the exclude line, tidy fails once the module imports clienttest.
	test := `package main
import ("testing"; "rollcall/client/clienttest")
func TestNode(t *testing.T) { clienttest.Start(t) }`
	require.NoError(t, os.WriteFile(filepath.Join(app, "main_test.go"), []byte(test), 0o600))
	runIn(t, app, "go", "mod", "tidy")
	runIn(t, app, "go", "test", ".")
}

// The programs of the folder minimal work. The test logs their sizes.
func TestClientComparison_Programs(t *testing.T) {
	Alone(t)
	Long(t) // not parallel: the compiler would starve the nodes of other tests
	for _, sdk := range []string{"rollcall", "nacos"} {
		t.Run(sdk, func(t *testing.T) {
			n := StartNode(t)
			orders := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusAccepted) }))
			t.Cleanup(orders.Close)
			ports := strings.NewReplacer("8848", strconv.Itoa(n.HTTPPort()), "8080", strconv.Itoa(orders.Listener.Addr().(*net.TCPAddr).Port))
			runUntilListed(t, n, buildMinimal(t, sdk+"-register", ports))
			call := buildMinimal(t, sdk+"-call", ports)
			require.Contains(t, runIn(t, filepath.Dir(call), call), "202 Accepted")
		})
	}
}

// buildMinimal builds a program of the folder minimal with other ports, and logs its size.
func buildMinimal(t *testing.T, name string, ports *strings.Replacer) (program string) {
	t.Helper()
	source, err := filepath.Abs(filepath.Join("minimal", name, "main.go"))
	require.NoError(t, err)
	code, err := os.ReadFile(source)
	require.NoError(t, err)
	dir := t.TempDir()
	changed, overlay, program := filepath.Join(dir, "main.go"), filepath.Join(dir, "overlay.json"), filepath.Join(dir, name)
	replace, err := json.Marshal(map[string]any{"Replace": map[string]string{source: changed}})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(overlay, replace, 0o600))
	require.NoError(t, os.WriteFile(changed, []byte(ports.Replace(string(code))), 0o600))
	runIn(t, filepath.Dir(source), "go", "build", "-overlay", overlay, "-o", program, ".")

	info, err := buildinfo.ReadFile(program)
	require.NoError(t, err)
	file, err := os.Stat(program)
	require.NoError(t, err)
	_, body, _ := strings.Cut(string(code), "func main() {\n")
	t.Logf("%s: %d lines in main, %d modules besides the SDK, %.1f MB", name, strings.Count(body, "\n")-1, len(info.Deps)-1, float64(file.Size())/1e6)
	return program
}
