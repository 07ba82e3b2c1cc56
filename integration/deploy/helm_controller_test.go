package deploy

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	. "rollcall/integration"
)

// controlPlane is an API server with the StatefulSet controller. It has no kubelet: the test sets the states of pods.
type controlPlane struct {
	url, kubeconfig string
	client          *http.Client
}

// startControlPlane runs the programs of PATH until the test ends, or skips the test if one is missing.
func startControlPlane(t *testing.T) controlPlane {
	t.Helper()
	for _, program := range []string{"etcd", "kube-apiserver", "kube-controller-manager", "openssl"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("SKIP: %s is missing (conda-forge has etcd and kubernetes-server)", program)
		}
	}
	dir := t.TempDir()
	start := func(program string, args ...string) {
		var log LogBuffer
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Dir = dir
		cmd.Env = []string{"HOME=" + dir}
		cmd.Stdout = &log
		cmd.Stderr = &log
		cmd.SysProcAttr = ChildAttr()
		require.NoError(t, cmd.Start())
		t.Cleanup(func() {
			_ = cmd.Wait() // reports the signal
			if t.Failed() {
				t.Logf("output of %s:\n%s", program, log.Tail())
			}
		})
	}
	port, err := FreePort()
	require.NoError(t, err)
	etcd := fmt.Sprint("http://127.0.0.1:", port+1000)
	p := controlPlane{
		url: fmt.Sprint("https://127.0.0.1:", port), kubeconfig: filepath.Join(dir, "kubeconfig"),
		client: &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}},
	}
	t.Cleanup(p.client.CloseIdleConnections)
	require.NoError(t, RunCommand("openssl", "genrsa", "-out", filepath.Join(dir, "key.pem"), "2048"))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "tokens.csv"), []byte("test,test,test,system:masters\n"), 0o600))
	require.NoError(t, os.WriteFile(p.kubeconfig, fmt.Appendf(nil, `
clusters: [{name: test, cluster: {server: %q, insecure-skip-tls-verify: true}}]
users: [{name: test, user: {token: test}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
current-context: test
`, p.url), 0o600))
	start("etcd", "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd, "--unsafe-no-fsync",
		fmt.Sprint("--listen-peer-urls=http://127.0.0.1:", port+1001))
	start("kube-apiserver", "--etcd-servers="+etcd, "--bind-address=127.0.0.1", "--secure-port="+strconv.Itoa(port), "--cert-dir=.",
		"--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.0.0.0/24",
		"--token-auth-file=tokens.csv", "--disable-admission-plugins=ServiceAccount",
		"--service-account-issuer=test", "--service-account-key-file=key.pem", "--service-account-signing-key-file=key.pem")
	Eventually(t, 3*time.Minute, func() error {
		_, err := p.call(t, http.MethodGet, "/readyz", "")
		return err
	})
	start("kube-controller-manager", "--kubeconfig=kubeconfig", "--controllers=statefulset", "--leader-elect=false", "--secure-port=0")
	return p
}

// call sends a request whose body is a merge patch.
func (p controlPlane) call(t *testing.T, method, path, patch string) (gjson.Result, error) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, p.url+path, strings.NewReader(patch))
	require.NoError(t, err)
	request.Header.Set("Authorization", "Bearer test")
	request.Header.Set("Content-Type", "application/merge-patch+json")
	response, err := p.client.Do(request)
	if err != nil {
		return gjson.Result{}, err
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s", method, path, body)
	}
	return gjson.ParseBytes(body), err
}

// chartRelease is a release of three pods in the namespace shop.
type chartRelease struct {
	controlPlane
	name string
}

// install installs a chart, and makes its pods ready.
func (p controlPlane) install(t *testing.T, name, chart string, args ...string) chartRelease {
	t.Helper()
	r := chartRelease{p, name}
	require.NoError(t, r.helm(t, "install", append(args, chart, "--create-namespace")...))
	for k := range 3 {
		r.setReady(t, k, "True")
	}
	return r
}

func (r chartRelease) helm(t *testing.T, command string, args ...string) error {
	t.Helper()
	_, err := helm(t, append([]string{command, r.name, "--kubeconfig", r.kubeconfig}, args...)...)
	return err
}

func (r chartRelease) upgrade(t *testing.T, values string) error {
	t.Helper()
	return r.helm(t, "upgrade", chartDir, "--reuse-values", "--set", values)
}

func (r chartRelease) object(resource string) string {
	return "/api/v1/namespaces/shop/" + resource + "/" + r.name
}

func (r chartRelease) pod(k int) string { return r.object("pods") + "-" + strconv.Itoa(k) }

func (r chartRelease) statefulSet() string {
	return "/apis/apps/v1/namespaces/shop/statefulsets/" + r.name
}

// must repeats a request until it succeeds: the controller may not have created the object yet.
func (r chartRelease) must(t *testing.T, method, path, patch string) (answer gjson.Result) {
	t.Helper()
	Eventually(t, time.Minute, func() (err error) {
		answer, err = r.call(t, method, path, patch)
		return err
	})
	return answer
}

func (r chartRelease) setReady(t *testing.T, k int, status string) {
	t.Helper()
	r.must(t, http.MethodPatch, r.pod(k)+"/status",
		`{"status":{"phase":"Running","conditions":[{"type":"Ready","status":"`+status+`"}]}}`)
}

// versions returns the resource version of each pod, which changes with anything in it.
func (r chartRelease) versions(t *testing.T) (versions [3]string) {
	t.Helper()
	for k := range versions {
		versions[k] = r.must(t, http.MethodGet, r.pod(k), "").Get("metadata.resourceVersion").String()
	}
	return versions
}

// replaces requires that a step replaces the pod k, or none for -1, and changes no other pod.
func (r chartRelease) replaces(t *testing.T, k int, step func()) {
	t.Helper()
	before := r.versions(t)
	step()
	check := func() error {
		set := r.must(t, http.MethodGet, r.statefulSet(), "")
		if set.Get("status.observedGeneration").Int() != set.Get("metadata.generation").Int() {
			return fmt.Errorf("the controller has not seen the change: %s", set.Get("status"))
		}
		for pod, version := range r.versions(t) {
			if (version != before[pod]) != (pod == k) {
				return fmt.Errorf("the pod %d had version %s, and has %s", pod, before[pod], version)
			}
		}
		return nil
	}
	Eventually(t, time.Minute, check)
	Always(t, time.Second, check)
}

// rollOut makes each pod ready when it has the present template, from the highest number down.
func (r chartRelease) rollOut(t *testing.T) {
	t.Helper()
	for k := 2; k >= 0; k-- {
		Eventually(t, time.Minute, func() error {
			want := r.must(t, http.MethodGet, r.statefulSet(), "").Get("status.updateRevision").String()
			if got := r.must(t, http.MethodGet, r.pod(k), "").Get("metadata.labels.controller-revision-hash").String(); got != want {
				return fmt.Errorf("the pod %d has revision %s, not %s", k, got, want)
			}
			return nil
		})
		r.setReady(t, k, "True")
	}
}

// restart validates the settings that the container of a pod would read if it restarted now.
func (r chartRelease) restart(t *testing.T, k int) (string, error) {
	t.Helper()
	return manifest{
		"StatefulSet/" + r.name: gjson.Parse(`{"spec":{"template":` + r.must(t, http.MethodGet, r.pod(k), "").Raw + "}}"),
		"ConfigMap/" + r.name:   r.must(t, http.MethodGet, r.object("configmaps"), ""),
	}.validate(t)
}

// chartOf returns the directory of the chart of a revision.
func chartOf(t *testing.T, revision string) string {
	t.Helper()
	dir := t.TempDir()
	archive := filepath.Join(dir, "deploy.tar")
	require.NoError(t, RunCommand("git", "-C", "..", "archive", "--output", archive, revision, "deploy"))
	require.NoError(t, RunCommand("tar", "-xf", archive, "-C", dir))
	return filepath.Join(dir, "deploy/helm/rollcall")
}

func TestHelm_WithController(t *testing.T) {
	Long(t)
	Alone(t)
	p := startControlPlane(t)

	last := chartOf(t, LastRelease)
	for name, chart := range map[string]string{"present": chartDir, "last": last} {
		t.Run("an unready pod, from the "+name+" chart", func(t *testing.T) {
			r := p.install(t, "unready-"+name, chart)
			r.setReady(t, 0, "False")
			r.replaces(t, -1, func() { require.ErrorContains(t, r.upgrade(t, "image.tag=v2"), r.name+"-0 is not ready") })
			r.replaces(t, 2, func() { require.NoError(t, r.upgrade(t, "image.tag=v2,forceRevision=2")) })
			r.setReady(t, 2, "True")
			require.ErrorContains(t, r.upgrade(t, "image.tag=v3"), "--set forceRevision=3")
		})

		t.Run("a bad setting, from the "+name+" chart", func(t *testing.T) {
			r := p.install(t, "bad-"+name, chart, "--set", "settings.grace=1m")
			mistype := func() {
				r.replaces(t, 2, func() { require.NoError(t, r.upgrade(t, "settings.log-formt=json")) })
				out, err := r.restart(t, 2)
				require.Error(t, err)
				require.Contains(t, out, "log-formt")
				for k := range 2 {
					out, err := r.restart(t, k)
					require.NoError(t, err, out)
				}
			}
			mistype()
			r.replaces(t, 2, func() { require.NoError(t, r.helm(t, "rollback")) })
			r.rollOut(t)
			mistype()
			r.replaces(t, 2, func() {
				require.NoError(t, r.helm(t, "upgrade", chartDir, "--reset-then-reuse-values", "--set", "settings.log-formt=null"))
			})
			r.rollOut(t)
			out, err := r.restart(t, 0)
			require.NoError(t, err, out)
		})
	}

	t.Run("an unready pod is replaced first with OnDelete", func(t *testing.T) {
		r := p.install(t, "manual", chartDir)
		r.setReady(t, 0, "False")
		r.must(t, http.MethodPatch, r.statefulSet(), `{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}`)
		r.replaces(t, -1, func() { require.NoError(t, r.upgrade(t, "image.tag=v2,forceRevision=2")) })
		r.replaces(t, -1, func() { require.NoError(t, r.helm(t, "rollback")) })
		r.replaces(t, -1, func() { require.NoError(t, r.upgrade(t, "image.tag=v2,forceRevision=4")) })
		r.replaces(t, 0, func() { r.must(t, http.MethodDelete, r.pod(0), "") })
		require.Equal(t, "rollcall:v2", r.must(t, http.MethodGet, r.pod(0), "").Get("spec.containers.0.image").String())
		r.setReady(t, 0, "True")
		r.replaces(t, 2, func() {
			r.must(t, http.MethodPatch, r.statefulSet(), `{"spec":{"updateStrategy":{"type":"RollingUpdate"}}}`)
		})
		r.rollOut(t)
	})

	t.Run("another name", func(t *testing.T) {
		r := p.install(t, "named", chartDir)
		require.ErrorContains(t, r.upgrade(t, "fullnameOverride=nacos"), "set fullnameOverride=named")
	})

	t.Run("node ports", func(t *testing.T) {
		r := p.install(t, "ports", last, "--set", "service.type=NodePort")
		ports := func() string {
			return r.must(t, http.MethodGet, r.object("services"), "").Get("spec.ports.#.nodePort").Raw
		}
		random := ports()
		require.NoError(t, r.upgrade(t, "image.tag=v2"))
		require.Equal(t, random, ports())
		require.NoError(t, r.upgrade(t, "service.nodePort=30848"))
		require.Equal(t, "[30848,31848]", ports())
	})
}
