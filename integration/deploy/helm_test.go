package deploy

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"go.yaml.in/yaml/v4"

	. "rollcall/integration"
)

const (
	chartDir = "../deploy/helm/rollcall"
	// The paths of the pod in a StatefulSet or Deployment, and of its container.
	podPath       = "spec.template.spec."
	containerPath = podPath + "containers.0."
)

// manifest holds objects of Kubernetes by kind/name.
type manifest map[string]gjson.Result

func parseManifest(t *testing.T, text string) manifest {
	t.Helper()
	m := make(manifest)
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var object map[string]any
		err := decoder.Decode(&object)
		if errors.Is(err, io.EOF) {
			return m
		}
		require.NoError(t, err)
		if object != nil {
			content, err := json.Marshal(object)
			require.NoError(t, err)
			o := gjson.ParseBytes(content)
			key := o.Get("kind").String() + "/" + o.Get("metadata.name").String()
			require.NotContains(t, m, key)
			m[key] = o
		}
	}
}

// all returns the objects of a kind.
func (m manifest) all(kind string) (objects []gjson.Result) {
	for key, o := range m {
		if strings.HasPrefix(key, kind+"/") {
			objects = append(objects, o)
		}
	}
	return objects
}

// helm runs a command for the chart in the namespace shop. It never reads the user's kubeconfig.
func helm(t *testing.T, args ...string) (string, error) {
	t.Helper()
	if args[0] != "rollback" {
		args = slices.Concat(args[:1], []string{"--set", "image.repository=rollcall,image.tag=dev"}, args[1:])
	}
	cmd := exec.CommandContext(t.Context(), "helm", append([]string{"--namespace", "shop"}, args...)...)
	cmd.Env = []string{"HOME=" + t.TempDir()}
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%w: %s%s", err, out, &stderr)
	}
	return string(out), err
}

func renderChart(t *testing.T, args ...string) manifest {
	t.Helper()
	out, err := helm(t, append([]string{"template", "rollcall", chartDir}, args...)...)
	require.NoError(t, err)
	return parseManifest(t, out)
}

func exampleValues(name string) string { return "--values=" + chartDir + "/examples/" + name + ".yaml" }

// container returns the arguments and variables of a pod as the kubelet resolves them, with its
// volumes below root.
func (m manifest) container(t *testing.T, root, pod, ip string) (args, env []string) {
	t.Helper()
	set := m.all("StatefulSet")[0]
	for _, mount := range set.Get(containerPath + "volumeMounts").Array() {
		dir := root + mount.Get("mountPath").String()
		require.NoError(t, os.MkdirAll(dir, 0o700))
		volume := set.Get(podPath + "volumes.#(name==" + mount.Get("name").Raw + ")")
		for name, content := range m["ConfigMap/"+volume.Get("configMap.name").String()].Get("data").Map() {
			require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content.String()), 0o600))
		}
		for _, item := range volume.Get("downwardAPI.items").Array() {
			key := strings.Split(item.Get("fieldRef.fieldPath").String(), "'")[1]
			content := set.Get("spec.template.metadata.annotations").Map()[key].String()
			require.NotEmpty(t, content, key)
			require.NoError(t, os.WriteFile(filepath.Join(dir, item.Get("path").String()), []byte(content), 0o600))
		}
		for _, item := range volume.Get("secret.items").Array() {
			content := []byte(CommonSecret()) // the user's
			if secret, ok := m["Secret/"+volume.Get("secret.secretName").String()]; ok {
				var err error
				content, err = base64.StdEncoding.DecodeString(secret.Get("data." + item.Get("key").String()).String())
				require.NoError(t, err)
			}
			require.NoError(t, os.WriteFile(filepath.Join(dir, item.Get("path").String()), content, 0o600))
		}
	}
	rooted := func(value string) string {
		if strings.HasPrefix(value, "/") {
			return root + value
		}
		return value
	}
	for _, arg := range set.Get(containerPath + "args").Array() {
		args = append(args, rooted(arg.String()))
	}
	fields := map[string]string{"metadata.name": pod, "metadata.namespace": "shop", "status.podIP": ip}
	for _, v := range set.Get(containerPath + "env").Array() {
		value := v.Get("value").Str + fields[v.Get("valueFrom.fieldRef.fieldPath").String()]
		if ref := v.Get("valueFrom.configMapKeyRef"); ref.Exists() {
			value = m["ConfigMap/"+ref.Get("name").String()].Get("data." + ref.Get("key").String()).Str
		}
		require.NotEmpty(t, value, v.Raw)
		env = append(env, v.Get("name").String()+"="+rooted(value))
	}
	require.Equal(t, "server", args[0])
	return args[1:], env
}

// validate runs `rollcall config validate` in the place of the first pod.
func (m manifest) validate(t *testing.T) (string, error) {
	t.Helper()
	path, err := Binary()
	require.NoError(t, err)
	args, env := m.container(t, t.TempDir(), "rollcall-0", "127.0.0.1")
	cmd := exec.CommandContext(t.Context(), path, append([]string{"config", "validate"}, args...)...)
	cmd.Env = env
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestHelm_Examples(t *testing.T) {
	Long(t)
	t.Parallel()
	const set = "StatefulSet/rollcall "
	// By example, then by object and path. An empty value requires that there is none.
	wants := map[string]map[string]string{
		"single": {
			set + "spec.replicas": "1", set + containerPath + "resources.limits": `{"memory":"256Mi"}`,
			"PodDisruptionBudget/rollcall kind": "", "ServiceMonitor/rollcall kind": "", "Service/rollcall-dns kind": "", "Service/nacos kind": "",
			"Secret/rollcall immutable": "true", "Secret/rollcall metadata.annotations": `{"helm.sh/resource-policy":"keep"}`,
		},
		"production": {
			set + "spec.replicas": "5", set + "spec.volumeClaimTemplates.0.spec.resources.requests.storage": "10Gi",
			set + podPath + "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.0.topologyKey": "kubernetes.io/hostname",
			set + podPath + "topologySpreadConstraints.0.labelSelector.matchLabels.*instance":                       "rollcall",
			set + podPath + "volumes.0.secret.secretName":                                                           "rollcall-secret",
			set + "spec.volumeClaimTemplates.#.metadata.name":                                                       `["data","backups"]`,
			set + containerPath + `env.#(name=="ROLLCALL_BACKUP_DIR").value`:                                        "/backups",
			set + containerPath + `volumeMounts.#(name=="backups").mountPath`:                                       "/backups",
			"Secret/rollcall kind": "", "PodDisruptionBudget/rollcall spec.maxUnavailable": "1",
			set + "spec.template.metadata.annotations.rollcall/settings": "audit-log: '-'\nlimit:\n  instances: 2000000\nlog-format: json",
			"ServiceMonitor/rollcall spec.endpoints.0.authorization":     `{"credentials":{"key":"token","name":"rollcall-prometheus"},"type":"Bearer"}`,
		},
		"nacos": {
			"StatefulSet/nacos spec.serviceName": "nacos-headless", "Service/nacos-headless spec.publishNotReadyAddresses": "true",
			"Service/nacos-hs spec.clusterIP": "None", "Service/nacos-hs spec.publishNotReadyAddresses": "",
			"Service/nacos-cs spec.clusterIP": "", "Service/nacos-cs spec.ports.#.port": "[8848,9848]", "Service/nacos spec.type": "ClusterIP",
		},
		"dns": {
			"Service/rollcall-dns spec.ports.#.targetPort": `[8600,"dns-udp"]`, "Service/rollcall spec.ports.#.port": "[8848,9848]",
			set + containerPath + `ports.#(name=="dns-udp")`:                     `{"containerPort":8600,"name":"dns-udp","protocol":"UDP"}`,
			set + containerPath + `env.#(name=="ROLLCALL_DNS_NAMESPACES").value`: "public,shop",
		},
	}
	examples, err := os.ReadDir(chartDir + "/examples")
	require.NoError(t, err)
	require.Len(t, examples, len(wants))
	for name, want := range wants {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, err := helm(t, "lint", chartDir, "--strict", exampleValues(name))
			require.NoError(t, err)
			m := renderChart(t, exampleValues(name))
			for place, value := range want {
				object, path, _ := strings.Cut(place, " ")
				require.Equal(t, value, m[object].Get(path).String(), place)
			}
			for _, service := range m.all("Service") {
				require.Equal(t, m.all("StatefulSet")[0].Get("spec.template.metadata.labels").Raw, service.Get("spec.selector").Raw)
				if port := service.Get("spec.ports.#(port==9848)"); port.Exists() {
					require.JSONEq(t, `{"name":"grpc","port":9848,"appProtocol":"tcp"}`, port.Raw)
				}
			}
			out, err := m.validate(t)
			require.NoError(t, err, out)
		})
	}
}

func TestHelm_DefaultsAreThoseOfThePlainManifest(t *testing.T) {
	Long(t)
	t.Parallel()
	plain := parseManifest(t, FileText(t, "../docs/operate/kubernetes.yaml"))
	chart := renderChart(t)
	for key, object := range plain {
		require.Contains(t, chart, key)
		for _, path := range []string{
			"spec.[ports,clusterIP,publishNotReadyAddresses,maxUnavailable,serviceName,replicas,podManagementPolicy]",
			"spec.volumeClaimTemplates.0.spec", podPath + "[enableServiceLinks,terminationGracePeriodSeconds,securityContext]",
			containerPath + "[image,resources,ports,startupProbe,livenessProbe,readinessProbe,securityContext]",
			containerPath + `env.#(name!="ROLLCALL_BOOTSTRAP_EXPECT")#`,
		} {
			require.Equal(t, object.Get(path).Raw, chart[key].Get(path).Raw, key)
		}
	}
}

func TestHelm_ScalingRestartsNoPodAndSettingsDo(t *testing.T) {
	Long(t)
	t.Parallel()
	template := func(values string) string {
		return renderChart(t, "--set", values)["StatefulSet/rollcall"].Get("spec.template").Raw
	}
	before := template("replicas=1")
	require.Equal(t, before, template("replicas=5"))
	require.NotEqual(t, before, template("settings.grace=1m"))
}

func TestHelm_MonitoringComesFromTheFilesOfDeploy(t *testing.T) {
	Long(t)
	t.Parallel()
	m := renderChart(t, exampleValues("production"))
	require.JSONEq(t, FileText(t, "../deploy/grafana.json"),
		m["ConfigMap/rollcall-dashboard"].Get("data.rollcall*").String())
	monitor := m["ServiceMonitor/rollcall"]
	job := monitor.Get(`spec.endpoints.0.relabelings.#(targetLabel=="job").replacement`).String()
	require.Equal(t, "rollcall/shop/rollcall", job)
	forChart := strings.NewReplacer(`max by (job) (rollcall_raft_voters{job=~"rollcall.*"})`, "5", `job=~"rollcall.*"`, `job="`+job+`"`)
	require.YAMLEq(t, forChart.Replace(FileText(t, "../deploy/alerts.yaml")), m["PrometheusRule/rollcall"].Get("spec").Raw)
	require.Subset(t, m["Service/rollcall-peers"].Get("metadata.labels").Value(), monitor.Get("spec.selector.matchLabels").Value())
	require.NotSubset(t, m["Service/rollcall"].Get("metadata.labels").Value(), monitor.Get("spec.selector.matchLabels").Value())
}

// The chart knows its job and its replicas, so its alerts need neither a history nor an answer of a node.
func TestHelm_AlertsFireWithoutTargets(t *testing.T) {
	Long(t)
	t.Parallel()
	const test = `rule_files: [rules.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="rollcall/shop/rollcall", instance="rollcall-0"}', values: _x5 1x15}
      - {series: 'up{job="rollcall/shop/rollcall", instance="rollcall-1"}', values: _x5 1x15}
      - {series: 'up{job="rollcall/shop/rollcall", instance="rollcall-2"}', values: _x10 1x10}
    promql_expr_test:
      - expr: &firing count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: [{labels: '{alertname="RollcallNoTargets", job="rollcall/shop/rollcall"}', value: 1}]
      - expr: *firing
        eval_time: 9m
        exp_samples: [{labels: '{alertname="RollcallTargetsMissing", job="rollcall/shop/rollcall"}', value: 1}]
      - {expr: *firing, eval_time: 15m, exp_samples: []}
`
	dir, rules := t.TempDir(), renderChart(t, exampleValues("production"), "--set", "replicas=3")["PrometheusRule/rollcall"].Get("spec")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "rules.yaml"), []byte(rules.Raw), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "test.yaml"), []byte(test), 0o600))
	require.NoError(t, RunCommand("promtool", "test", "rules", filepath.Join(dir, "test.yaml")))
}

const linkValues = "link.enabled=true,link.other={a:8848,b:8848},link.tokenSecret=token"

func TestHelm_Link(t *testing.T) {
	Long(t)
	t.Parallel()
	without := renderChart(t, "--set", "link=null")
	require.Empty(t, append(without.all("Deployment"), renderChart(t).all("Deployment")...))
	m := renderChart(t, "--set", linkValues)
	require.Equal(t, without["StatefulSet/rollcall"].Raw, m["StatefulSet/rollcall"].Raw, "the option restarts no node")
	require.JSONEq(t, `["link", "a:8848,b:8848", "--server=rollcall:8848", "--all-namespaces", "--listen=:9850"]`,
		m["Deployment/rollcall-link"].Get(containerPath+"args").Raw)

	m = renderChart(t, "--set", linkValues+",settings.tls-client-ca=/ca,link.server=https://r,link.certSecret=own")
	require.Contains(t, m["Deployment/rollcall-link"].Get(containerPath+"args").Raw, "--client-key=/cert/tls.key")
	require.Contains(t, m["Deployment/rollcall-link"].Get("spec.template.spec.volumes").Raw, `"own"`)

	m = renderChart(t, "--set", linkValues+",link.namespace=shop,link.username=u,link.passwordSecret=pw,link.caSecret=ca,"+
		"link.server=https://r:8848,link.extraArgs={--one-way},antiAffinity=required")
	link := m["Deployment/rollcall-link"]
	require.JSONEq(t, `["link", "a:8848,b:8848", "--server=https://r:8848", "--namespace=shop", "--listen=:9850", "--username=u",
		"--password-file=/password/password", "--ca=/ca/ca.crt", "--one-way"]`, link.Get(containerPath+"args").Raw)
	labels := link.Get("spec.template.metadata.labels").Raw
	for path, want := range map[string]string{
		"spec.replicas": "2",
		containerPath + "env.0.valueFrom.secretKeyRef":                             `{"key":"token","name":"token"}`,
		containerPath + "volumeMounts.#.mountPath":                                 `["/password","/ca"]`,
		containerPath + "readinessProbe.httpGet.path":                              "/readyz?only=sides",
		containerPath + "livenessProbe.tcpSocket.port":                             "monitor",
		podPath + "volumes.#.secret.secretName":                                    `["pw","ca"]`,
		podPath + "affinity.podAntiAffinity.required*.0.labelSelector.matchLabels": labels,
	} {
		require.Equal(t, want, link.Get(path).String(), path)
	}
	require.Equal(t, labels, m["PodDisruptionBudget/rollcall-link"].Get("spec.selector.matchLabels").Raw)
	require.NotEqual(t, m["Service/rollcall"].Get("spec.selector.*name").Str, gjson.Get(labels, "*name").Str, "clients never reach a link")
}

func TestHelm_Webhooks(t *testing.T) {
	Long(t)
	t.Parallel()
	const webhook = "webhooks.team.type=slack,webhooks.team.url-file=/webhooks/url"
	set := renderChart(t, "--set", webhook+",webhookSecret=chat")["StatefulSet/rollcall"]
	for path, want := range map[string]string{
		"spec.template.metadata.annotations.rollcall/webhooks":                    "team:\n  type: slack\n  url-file: /webhooks/url",
		containerPath + `env.#(name=="ROLLCALL_WEBHOOKS_FILE").value`:             "/config/webhooks.yaml",
		containerPath + `volumeMounts.#(name=="rollcall-webhooks").mountPath`:     "/webhooks",
		podPath + `volumes.#(name=="rollcall-webhooks").secret.secretName`:        "chat",
		podPath + `volumes.#(name=="rollcall-settings").downwardAPI.items.1.path`: "webhooks.yaml",
	} {
		require.Equal(t, want, set.Get(path).String(), path)
	}
	for values, want := range map[string]string{webhook: "webhookSecret is empty", webhook + ",webhooks.team.url=x,webhookSecret=chat": "url"} {
		_, err := helm(t, "template", "rollcall", chartDir, "--set", values)
		require.ErrorContains(t, err, want)
	}
}

func TestHelm_BadValuesAreErrors(t *testing.T) {
	Long(t)
	t.Parallel()
	for values, want := range map[string]string{
		"replica=3":                      "replica",
		"replicas=2":                     "replicas",
		"storage.sise=1Gi":               "sise",
		"backups.size=10":                "size",
		"storage.size=10":                "size",
		"resources.limit.memory=1Gi":     "limit",
		"nacosServices={nacos-server}":   "nacosServices",
		"image.repository=":              "there is no public image",
		"peerService=rollcall":           "choose another name",
		"service.nodePort=30848":         "set service.type=NodePort",
		"dns.enabled=true":               "dns.namespaces is empty",
		"serviceMonitor.enabled=true":    "/metrics needs credentials",
		"prometheusRule.enabled=true":    "needs serviceMonitor.enabled",
		"settings.bootstrap-expect=1":    "use the value replicas",
		"resources.limits.memory=512Mi":  "resources.requests.memory is 1Gi, above its limit 512Mi",
		"resources.requests.memory=1.5G": "above its limit 1Gi",
		"resources.limits.cpu=0.2":       "resources.requests.cpu is 250m",
		"image.repository=r/x:v1":        "put the tag into image.tag",
		"dns.ttl=2h":                     "dns.ttl is 2h",
		"dns.namespaces={*}":             "namespaces",
		"dns.clusterIP=foo":              "clusterIP",
		"dns.port=8848":                  "dns.port is 8848",
		"settings.port=8080":             "settings.port is set by the chart",
		"settings.tls=require,serviceMonitor.enabled=true,serviceMonitor.tokenSecret=a": "set serviceMonitor.tlsConfig",

		"link.enabled=true":                  "link.other is empty",
		"link.enabled=true,link.other={a}":   "link.tokenSecret is empty",
		"link.namespace=*":                   "namespace",
		"link.resources.limits.memory=1Mi":   "link.resources.requests.memory is 128Mi",
		linkValues + ",link.username=u":      "set both, or neither",
		linkValues + ",settings.tls=require": "set link.server",
	} {
		_, err := helm(t, "template", "rollcall", chartDir, "--set", values)
		require.ErrorContains(t, err, want, values)
	}
	out, err := renderChart(t, "--set", "settings.graze=1m").validate(t)
	require.Error(t, err)
	require.Contains(t, out, "graze")
}

// Helm reads the words on and off as truth values.
func TestHelm_OnAndOffStayWords(t *testing.T) {
	Long(t)
	t.Parallel()
	for _, values := range []string{"settings.console=false,settings.tls=false", "settings.console=true,image.repository=localhost:5000/rollcall"} {
		out, err := renderChart(t, "--set", values).validate(t)
		require.NoError(t, err, out)
	}
}

// liveObjects starts an API server that has objects in the namespace shop, by resource/name, and
// returns the flags with which helm template looks them up.
func liveObjects(t *testing.T, objects map[string]string) []string {
	t.Helper()
	resources := func(version string, kinds ...string) string {
		for k, kind := range kinds {
			kinds[k] = fmt.Sprintf(`{"name":"%ss","kind":%q,"namespaced":true,"verbs":["get"]}`, strings.ToLower(kind), kind)
		}
		return fmt.Sprintf(`{"kind":"APIResourceList","groupVersion":%q,"resources":[%s]}`, version, strings.Join(kinds, ","))
	}
	answers := map[string]string{
		"/version": `{"major":"1","minor":"34","gitVersion":"v1.34.0"}`,
		"/api":     `{"kind":"APIVersions","versions":["v1"]}`,
		"/apis": `{"kind":"APIGroupList","groups":[{"name":"apps","versions":[{"groupVersion":"apps/v1","version":"v1"}]},
			{"name":"policy","versions":[{"groupVersion":"policy/v1","version":"v1"}]}]}`,
		"/api/v1":         resources("v1", "Secret", "ConfigMap", "Service", "PersistentVolumeClaim", "Pod"),
		"/apis/apps/v1":   resources("apps/v1", "StatefulSet"),
		"/apis/policy/v1": resources("policy/v1", "PodDisruptionBudget"),
	}
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, name, _ := strings.Cut(r.URL.Path, "/namespaces/shop/")
		if answer := answers[r.URL.Path] + objects[name]; answer != "" {
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, answer)
			return
		}
		http.NotFound(w, r)
	}))
	t.Cleanup(api.Close)
	return []string{"--dry-run=server", "--disable-openapi-validation", "--take-ownership", "--kube-apiserver", api.URL}
}

func TestHelm_UpgradeKeepsSecretAndQuorum(t *testing.T) {
	Long(t)
	t.Parallel()
	const claim = `{"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"name":"data-rollcall-0"}}`
	first := renderChart(t, "--set", "replicas=5")
	secret := func(m manifest) string { return m["Secret/rollcall"].Get("data.secret").String() }
	require.NotEqual(t, secret(first), secret(renderChart(t)))
	running := liveObjects(t, map[string]string{
		"secrets/rollcall": first["Secret/rollcall"].Raw, "statefulsets/rollcall": first["StatefulSet/rollcall"].Raw,
		"persistentvolumeclaims/data-rollcall-0": claim,
	})
	require.Equal(t, secret(first), secret(renderChart(t, running...)))

	for want, args := range map[string][]string{
		"can lose the quorum":                 append([]string{"--set", "replicas=1"}, running...),
		"--cascade=orphan":                    append([]string{"--set", "replicas=5,backups.enabled=true"}, running...),
		"a new secret cannot decrypt":         liveObjects(t, map[string]string{"persistentvolumeclaims/data-rollcall-0": claim}),
		"set secret.existing=rollcall-secret": liveObjects(t, map[string]string{"statefulsets/rollcall": renderChart(t, exampleValues("production"), "--set", "backups.enabled=false")["StatefulSet/rollcall"].Raw}),
	} {
		_, err := helm(t, append([]string{"template", "rollcall", chartDir}, args...)...)
		require.ErrorContains(t, err, want)
	}
}

func TestHelm_RolloutAndRemovalOfNodesNeverOverlap(t *testing.T) {
	Long(t)
	t.Parallel()
	upgrade := func(values string, objects map[string]string) error {
		_, err := helm(t, append([]string{"template", "rollcall", chartDir, "--set", values}, liveObjects(t, objects)...)...)
		return err
	}
	five := renderChart(t, "--set", "replicas=5")["StatefulSet/rollcall"].Raw
	stuck := `{"status":{"currentRevision":"a","updateRevision":"b"},` + five[1:]
	require.ErrorContains(t, upgrade("replicas=3", map[string]string{"statefulsets/rollcall": stuck}), "in an upgrade of its own")

	require.NoError(t, upgrade("replicas=3", map[string]string{
		"secrets/rollcall":      renderChart(t)["Secret/rollcall"].Raw,
		"statefulsets/rollcall": renderChart(t, "--set", "secret.existing=mistyped")["StatefulSet/rollcall"].Raw,
	}))
}

func TestHelm_UpgradeStopsNoPodBesideAnUnreadyOne(t *testing.T) {
	Long(t)
	t.Parallel()
	const ready = `"status":{"conditions":[{"type":"Ready","status":"True"}]}`
	states := map[rune]string{
		'+': `"metadata":{},` + ready,
		'-': `"metadata":{},"status":{"conditions":[{"type":"Initialized","status":"True"},{"type":"Ready","status":"False"}]}`,
		'p': `"metadata":{},"status":{"phase":"Pending"}`,
		't': `"metadata":{"deletionTimestamp":"2026-01-01T00:00:00Z"},` + ready,
	}
	for _, c := range []struct{ pods, values, refusal string }{
		{"+++", "image.tag=v2", ""},
		{"++-", "image.tag=v2", ""},
		{"---", "image.tag=v2", ""},
		{"-++", "image.tag=v2", "rollcall-0 is not ready"},
		{"+p+", "image.tag=v2", "rollcall-1 is not ready"},
		{"t++", "image.tag=v2", "rollcall-0 is not ready"},
		{" ++", "image.tag=v2", "rollcall-0 is not ready"},
		{"-+-", "settings.grace=1m", "rollcall-0 is not ready"},
		{"-++", "image.tag=v2,forceRevision=1", ""},
		{"-++", "image.tag=v2,forceRevision=7", "--set forceRevision=1"},
		{"-++", "replicas=5,dashboard.enabled=true", ""},
		{"+++-+", "replicas=3", ""},
		{"++-++", "replicas=3", "rollcall-2 is not ready"},
		{"+++++", "replicas=3,image.tag=v2", "in an upgrade of its own"},
	} {
		objects := map[string]string{
			"statefulsets/rollcall": renderChart(t, "--set", fmt.Sprint("replicas=", len(c.pods)))["StatefulSet/rollcall"].Raw,
		}
		for k, pod := range c.pods {
			if state, exists := states[pod]; exists {
				objects[fmt.Sprint("pods/rollcall-", k)] = `{"apiVersion":"v1","kind":"Pod",` + state + "}"
			}
		}
		_, err := helm(t, append([]string{"template", "rollcall", chartDir, "--set", c.values}, liveObjects(t, objects)...)...)
		if c.refusal == "" {
			require.NoError(t, err, c)
		} else {
			require.ErrorContains(t, err, c.refusal, c)
		}
	}
}
