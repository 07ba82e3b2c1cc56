package deploy

import (
	"cmp"
	"encoding/json"
	"os/exec"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"k8s.io/apimachinery/pkg/util/strategicpatch"

	. "rollcall/integration"
)

// portLists has the ports of a Service or of a container, with the patch strategy that k8s.io/api declares for them.
type portLists struct {
	Service   []declaredPort `json:"service,omitempty" patchStrategy:"merge" patchMergeKey:"port"`
	Container []declaredPort `json:"container,omitempty" patchStrategy:"merge" patchMergeKey:"containerPort"`
}

type declaredPort struct {
	Name          string `json:"name,omitempty"`
	Port          int    `json:"port,omitempty"`
	ContainerPort int    `json:"containerPort,omitempty"`
	TargetPort    any    `json:"targetPort,omitempty"`
	Protocol      string `json:"protocol,omitempty"`
	AppProtocol   string `json:"appProtocol,omitempty"`
}

func portListsOf(t *testing.T, object gjson.Result) (p portLists) {
	t.Helper()
	lists := object.Get(`{"service":spec.ports,"container":` + containerPath + "ports}")
	require.NoError(t, json.Unmarshal([]byte(lists.Raw), &p))
	return p
}

// stored returns the ports with the defaults of the API server.
func (p portLists) stored() (out portLists) {
	for _, port := range p.Service {
		port.Protocol, port.TargetPort = cmp.Or(port.Protocol, "TCP"), cmp.Or(port.TargetPort, any(float64(port.Port)))
		out.Service = append(out.Service, port)
	}
	for _, port := range p.Container {
		port.Protocol = cmp.Or(port.Protocol, "TCP")
		out.Container = append(out.Container, port)
	}
	return out
}

// named returns the ports that a Service can depend on: those of a container count only by their names.
func (p portLists) named() []declaredPort {
	return slices.DeleteFunc(slices.Concat(p.Service, p.Container), func(port declaredPort) bool { return port.Name == "" })
}

// patch returns the stored ports after an upgrade by Helm 3 or a client-side `kubectl apply`.
func (p portLists) patch(t *testing.T, previous, next portLists) (result portLists) {
	t.Helper()
	encode := func(p portLists) []byte {
		text, err := json.Marshal(p)
		require.NoError(t, err)
		return text
	}
	schema, err := strategicpatch.NewPatchMetaFromStruct(p)
	require.NoError(t, err)
	patch, err := strategicpatch.CreateThreeWayMergePatch(encode(previous), encode(next), encode(p), schema, true)
	require.NoError(t, err)
	text, err := strategicpatch.StrategicMergePatch(encode(p), patch, p)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &result))
	return result.stored()
}

// requirePortsAfter applies manifests one after the other, and requires that the objects have the ports of the last.
func requirePortsAfter(t *testing.T, steps ...manifest) {
	t.Helper()
	for key, last := range steps[len(steps)-1] {
		var stored portLists
		for k, m := range steps {
			next := portListsOf(t, m[key])
			if k > 0 && steps[k-1][key].Exists() && m[key].Exists() {
				stored = stored.patch(t, portListsOf(t, steps[k-1][key]), next)
			} else {
				stored = next.stored()
			}
		}
		require.ElementsMatch(t, portListsOf(t, last).stored().named(), stored.named(), key)
	}
}

// A strategic merge patch identifies a port by its number alone, so it confuses the entries for TCP and UDP.
func TestHelm_PortsSurviveAStrategicMergePatch(t *testing.T) {
	Long(t)
	t.Parallel()
	const dns = "dns.enabled=true,dns.namespaces={public}"
	var last, present []manifest
	lastChart, names := chartOf(t, LastRelease), []string{"off", "8600", "5353"}
	for _, values := range []string{"dns.enabled=false", dns, dns + ",dns.port=5353"} {
		out, err := helm(t, "template", "rollcall", lastChart, "--set", values)
		require.NoError(t, err)
		last, present = append(last, parseManifest(t, out)), append(present, renderChart(t, "--set", values))
	}
	for a := range names {
		for b := range names {
			for c := range names {
				t.Run(names[a]+","+names[b]+","+names[c], func(t *testing.T) {
					requirePortsAfter(t, present[a], present[b], present[c])
					requirePortsAfter(t, last[a], present[b], present[c])
					requirePortsAfter(t, last[a], last[b], present[c])
				})
			}
		}
	}
	const plain = "docs/operate/kubernetes.yaml"
	lastPlain, err := exec.CommandContext(t.Context(), "git", "show", LastRelease+":"+plain).Output()
	require.NoError(t, err)
	requirePortsAfter(t, parseManifest(t, string(lastPlain)), parseManifest(t, FileText(t, "../"+plain)))
}
