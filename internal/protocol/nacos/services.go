package nacos

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"strconv"

	"rollcall/naming"
)

// Service is a service as an operator sees it, with overrides applied to its instances.
type Service struct {
	Ephemeral bool
	Settings  Settings
	Clusters  map[string]Cluster
	Instances []naming.Instance
}

// Settings are the settings of a service.
type Settings struct {
	ProtectThreshold float64
	Metadata         map[string]string
	Selector         struct {
		Type       string `json:"type"`
		Expression string `json:"expression,omitempty"`
	}
}

// Cluster has the settings of a cluster. Its tags are those of v3.
type Cluster struct {
	Checker         map[string]any    `json:"healthChecker"`
	Metadata        map[string]string `json:"metadata"`
	CheckPort       int               `json:"healthyCheckPort"`
	UseInstancePort bool              `json:"useInstancePortForCheck"`
}

// namesV1 returns the grouped names of services by namespace; those of all if namespace is empty.
func (c *Client) namesV1(ctx context.Context, namespace string) (map[string][]string, error) {
	var answer struct {
		Names  *map[string][]string `json:"META-INF/services"`
		Legacy *map[string][]string `json:"services"` // up to Nacos 2.2.0
	}
	err := c.get(ctx, "/v1/ns/service/names", url.Values{"namespaceId": {namespace}}, &answer)
	names := cmp.Or(answer.Names, answer.Legacy)
	if err != nil || names == nil {
		return nil, cmp.Or(err, errNoList)
	}
	c.api.CompareAndSwap(0, int32(v1)) // the lists of v3 need more permissions than a link may have
	return *names, nil
}

// ServiceNames returns the grouped names of the services of a namespace, by the cheapest call that the server has.
func (c *Client) ServiceNames(ctx context.Context, namespace string) (names []string, err error) {
	if all, err := c.namesV1(ctx, namespace); !unsupported(err) {
		return all[namespace], err
	}
	keys, err := c.Services(ctx, namespace)
	for _, k := range keys {
		names = append(names, k.Grouped())
	}
	return names, err
}

// Services returns the services of a namespace.
func (c *Client) Services(ctx context.Context, namespace string) (keys []naming.ServiceKey, err error) {
	type row struct{ Name, GroupName string }
	query := url.Values{"namespaceId": {namespace}, "withInstances": {"false"}}
	err = c.either(func(d dialect) error {
		path := d.pick("/v1/ns/catalog/services", "/v3/admin/ns/service/list")
		rows, err := list[row]{c, path, query, wholeList}.all(ctx, itself)
		for _, r := range rows {
			keys = append(keys, naming.ServiceKey{Namespace: namespace, Group: r.GroupName, Name: r.Name})
		}
		return err
	})
	return keys, err
}

// form returns the parameters that name a service, and further pairs of name and value.
func (c *Client) form(k naming.ServiceKey, pairs ...string) url.Values {
	form := url.Values{"namespaceId": {k.Namespace}, "groupName": {k.Group}, "serviceName": {c.pick(k.Grouped(), k.Name)}}
	for n := 0; n < len(pairs); n += 2 {
		form.Set(pairs[n], pairs[n+1])
	}
	return form
}

// Service reads a service that the server lists.
func (c *Client) Service(ctx context.Context, k naming.ServiceKey) (Service, error) {
	var answer struct {
		Service  *Settings // v1
		Clusters []struct {
			Cluster
			Name             string
			DefaultCheckPort int
			UseIPPort4Check  bool
		}
		Data struct { // v2 and v3
			Settings
			Ephemeral  bool
			ClusterMap map[string]Cluster
		}
	}
	answer.Data.Ephemeral = true
	if err := c.get(ctx, c.pick("/v1/ns/catalog/service", "/v3/admin/ns/service"), c.form(k), &answer); err != nil {
		return Service{}, err
	}
	s := Service{Settings: *cmp.Or(answer.Service, &answer.Data.Settings), Clusters: make(map[string]Cluster)}
	maps.Copy(s.Clusters, answer.Data.ClusterMap)
	for _, l := range answer.Clusters {
		s.Clusters[l.Name] = Cluster{l.Checker, l.Metadata, l.DefaultCheckPort, l.UseIPPort4Check}
	}
	if c.dialect() == v1 && len(s.Clusters) == 0 {
		// Only v2 has the kind of an empty service, and Nacos fails there for an ephemeral one.
		_ = c.get(ctx, "/v2/ns/service", c.form(k, "serviceName", k.Name), &answer)
	}
	s.Ephemeral = answer.Data.Ephemeral
	for name := range s.Clusters {
		err := c.addInstances(ctx, &s, c.form(k, "clusterName", name))
		if err != nil && !unsupported(err) { // 404: the last one has left
			return s, err
		}
	}
	return s, nil
}

func (c *Client) addInstances(ctx context.Context, s *Service, query url.Values) (err error) {
	type row struct {
		InstanceID, IP, ClusterName string
		Port                        int
		Weight                      float64
		Healthy, Enabled, Ephemeral bool
		Metadata                    map[string]string
	}
	var answer struct{ Data []row }
	if c.dialect() == v3 {
		err = c.get(ctx, "/v3/admin/ns/instance/list", query, &answer)
	} else {
		l := list[row]{c, "/v1/ns/catalog/instances", query, wholeList}
		answer.Data, err = l.all(ctx, func(r row) any { return jsonText(r) })
	}
	for _, r := range answer.Data {
		s.Ephemeral = r.Ephemeral
		s.Instances = append(s.Instances, naming.Instance{
			ID: r.InstanceID, IP: r.IP, Port: r.Port, Cluster: r.ClusterName, Metadata: r.Metadata,
			Weight: r.Weight, Healthy: r.Healthy, Enabled: r.Enabled, Ephemeral: r.Ephemeral,
		})
	}
	return err
}

func (c *Client) write(ctx context.Context, method, resource string, form url.Values) error {
	return c.call(ctx, method, c.pick("/v1/ns/", "/v3/admin/ns/")+resource, form, nil)
}

// WriteService creates a service, or replaces its settings.
func (c *Client) WriteService(ctx context.Context, k naming.ServiceKey, s Settings, ephemeral, exists bool) error {
	s.Selector.Type = cmp.Or(s.Selector.Type, "none")
	form := c.form(k, "protectThreshold", decimal(s.ProtectThreshold), "metadata", jsonText(s.Metadata),
		"selector", jsonText(s.Selector), "ephemeral", strconv.FormatBool(ephemeral))
	if exists {
		return c.write(ctx, http.MethodPut, "service", form)
	}
	form.Set("serviceName", k.Name) // for v2: v1 cannot create an ephemeral service
	return c.call(ctx, http.MethodPost, c.pick("/v2/ns/service", "/v3/admin/ns/service"), form, nil)
}

// WriteCluster replaces the settings of a cluster.
func (c *Client) WriteCluster(ctx context.Context, k naming.ServiceKey, name string, s Cluster) error {
	return c.write(ctx, http.MethodPut, "cluster", c.form(k, "clusterName", name, "healthChecker", jsonText(s.Checker),
		"metadata", jsonText(s.Metadata), "checkPort", strconv.Itoa(s.CheckPort),
		"useInstancePort4Check", strconv.FormatBool(s.UseInstancePort)))
}

// Register registers an instance.
func (c *Client) Register(ctx context.Context, k naming.ServiceKey, i naming.Instance) error {
	return c.write(ctx, http.MethodPost, "instance", c.instanceForm(k, i))
}

// Override sets the weight, the enabled state and the metadata of an instance as an operator does.
func (c *Client) Override(ctx context.Context, k naming.ServiceKey, i naming.Instance) error {
	return c.write(ctx, http.MethodPut, "instance", c.instanceForm(k, i))
}

// SetHealth sets the health of a persistent instance that has no check. Nacos refuses this call by a bug of its
// own, and takes the health from [Client.Register].
func (c *Client) SetHealth(ctx context.Context, k naming.ServiceKey, i naming.Instance) error {
	return c.write(ctx, http.MethodPut, "health/instance", c.instanceForm(k, i))
}

func (c *Client) instanceForm(k naming.ServiceKey, i naming.Instance) url.Values {
	return c.form(k, "ip", i.IP, "port", strconv.Itoa(i.Port), "clusterName", i.Cluster, "weight", decimal(i.Weight),
		"enabled", strconv.FormatBool(i.Enabled), "healthy", strconv.FormatBool(i.Healthy),
		"ephemeral", strconv.FormatBool(i.Ephemeral), "metadata", jsonText(i.Metadata))
}

func decimal(f float64) string { return strconv.FormatFloat(f, 'f', -1, 64) }

// jsonText encodes a value that was decoded from JSON. A nil map is an empty object.
func jsonText(v any) string {
	text, _ := json.Marshal(v)
	if string(text) == "null" {
		return "{}"
	}
	return string(text)
}
