package differential

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

const (
	oldMD5      = "84fba8f92f4875ea33561e9d64125300" // of the content that prepare publishes
	oldPassword = "old-password-of-a-case"
	newPassword = "new-password-of-a-case"
)

// Patterns of the calls that concern each kind of data.
const (
	aboutServices   = `/ns/(instance|service|cluster|health$|health/instance|catalog|client)|prometheus|Instance|Service`
	aboutConfigs    = `/cs/|^Config`
	aboutNamespaces = `console/namespace`
	aboutUsers      = `/auth/`
)

// prepare creates what the request of a case finds.
func (s server) prepare(t *testing.T, c *trial) {
	t.Helper()
	must := func(request string, options ...integration.HTTPOption) {
		r := s.do(t, c, request, options...)
		require.True(t, succeeded(r), "%s: %d %s", request, r.Status, r.Body)
	}
	const service = "namespaceId=ns{run}&groupName=grp&serviceName=name#"
	const settings = service + `&protectThreshold=0.1&metadata={"key":"old"}`
	const instance = service + `&ip=127.0.0.9&port=9001&clusterName=east&weight=7&metadata={"key":"old","kept":"old",` + longLived + `}`
	const config = "POST v1/cs/configs?tenant=ns{run}&group=grp&dataId=name#"
	switch {
	case c.is(`^(POST|DELETE) v./ns/service$`):
		must("POST v1/ns/service?" + settings)
	case c.is(`^(Batch)?InstanceRequest`):
		s.conn.Register(t, integration.Service{Namespace: c.fill("ns{run}"), Group: "grp", Name: c.fill("name#")},
			integration.Instance("127.0.0.9", 9001, integration.Fields{"clusterName": "east", "weight": 7})).OK(t)
	case c.is(`ephemeral|/beat`):
		must("POST v1/ns/instance?" + instance)
	case c.is(aboutServices):
		must("POST v1/ns/instance?ephemeral=false&" + instance)
		if c.is(`/(service|cluster|health)`) {
			must("PUT v1/ns/service?" + settings + `&selector={"type":"label","expression":"CONSUMER.label.old = PROVIDER.label.old"}`)
			must("PUT v1/ns/cluster?" + service + `&clusterName=east&checkPort=81&useInstancePort4Check=true&healthChecker={"type":"NONE"}&metadata=key=old`)
		}
	case c.is(aboutConfigs):
		must(config + "&content=text: old&type=properties&desc=old&appName=old&config_tags=old&use=old&effect=old&schema=old&encryptedDataKey=old")
		if c.is(`/history/previous`) {
			must(config + "&content=text: later&appName=old")
		} else if c.is(`^(GET|DELETE)|Remove|Query|tag|beta`) {
			must(config + "&content=text: old&tag=blue")
			must(config+"&content=text: old", integration.WithHeader("betaIps", "127.0.3.1"))
		}
	case c.is(aboutNamespaces):
		must("POST v1/console/namespaces?customNamespaceId=ns#&namespaceName=old#&namespaceDesc=old")
	case c.is(aboutUsers):
		must("POST v1/auth/users?username=user#&password=" + oldPassword)
		if !c.is(`users|login|^POST v1/auth/roles`) {
			must("POST v1/auth/roles?username=user#&role=role#")
		}
		if c.is(`^(GET|DELETE) v1/auth/permissions`) {
			must("POST v1/auth/permissions?role=role#&resource=ns#:*:*&action=rw")
		}
	}
}

// state is the stored data of a case. A key is "kind.field location".
type state map[string]string

// add records some fields of an object. A missing field, null and an empty value are the same.
func (st state) add(kind, location string, object any, fields string) {
	members, _ := object.(map[string]any)
	if members == nil {
		return
	}
	st[kind+" "+location] = "exists"
	for field := range strings.FieldsSeq(fields) {
		if text := fmt.Sprint(members[field]); !slices.Contains([]string{"<nil>", "", "map[]"}, text) {
			st[kind+"."+field+" "+location] = text
		}
	}
}

// candidates returns the values under which a case may have stored something: the usual one, and what a server
// can make of the changed parameter if that has one of the names.
func (c *trial) candidates(names, usual string) []string {
	if !slices.Contains(strings.Fields(names), c.name) {
		return []string{usual}
	}
	return slices.Compact(slices.Sorted(slices.Values(append([]string{usual, ""}, c.values...))))
}

// locations returns the queries for each namespace, group and name that a case may have written.
func (c *trial) locations(format string) (out []string) {
	for _, a := range c.candidates("namespaceId namespace tenant", "ns{run}") {
		for _, b := range c.candidates("groupName group", "grp") {
			for _, d := range c.candidates("serviceName dataId", "name#") {
				if d != "" {
					out = append(out, fmt.Sprintf(format, a, cmp.Or(b, "DEFAULT_GROUP"), d))
				}
			}
		}
	}
	return out
}

// read returns the state of a case through the endpoints that both servers have.
func (s server) read(t *testing.T, c *trial) state {
	t.Helper()
	st := make(state)
	get := func(target string) (body map[string]any) {
		if r := s.do(t, c, "GET "+target); r.Status == http.StatusOK {
			_ = json.Unmarshal([]byte(r.Body), &body) // the body for something unknown may be empty
		}
		return body
	}
	each := func(list any) (objects []map[string]any) {
		elements, _ := list.([]any)
		for _, e := range elements {
			objects = append(objects, e.(map[string]any))
		}
		return objects
	}
	switch {
	case c.is(aboutServices):
		for _, at := range c.locations("namespaceId=%s&serviceName=%s@@%s") {
			catalog := get("v1/ns/catalog/service?" + at)
			st.add("service", at, catalog["service"], "protectThreshold metadata selector")
			for _, cluster := range each(catalog["clusters"]) {
				st.add("cluster", fmt.Sprint(at, " ", cluster["name"]), cluster, "healthChecker defaultCheckPort useIPPort4Check metadata")
			}
			data, _ := get("v2/ns/catalog/instances?pageNo=1&pageSize=9&" + at)["data"].(map[string]any)
			for _, i := range each(data["instances"]) {
				st.add("instance", fmt.Sprint(at, " ", i["ip"], " ", i["port"], " ", i["clusterName"]), i, "instanceId weight healthy enabled ephemeral metadata")
			}
		}
	case c.is(aboutConfigs):
		for _, at := range c.locations("tenant=%s&group=%s&dataId=%s") {
			st.add("config", at, get("v1/cs/configs?show=all&"+at), "content type desc appName configTags use effect schema encryptedDataKey")
			st.add("beta", at, get("v1/cs/configs?beta=true&" + at)["data"], "content betaIps appName encryptedDataKey")
			for _, tag := range c.candidates("tag", "blue") {
				if r := s.do(t, c, "GET v1/cs/configs?tag="+tag+"&"+at); tag != "" && r.Status == http.StatusOK {
					st["tag "+at+" "+tag] = r.Body
				}
			}
		}
	case c.is(aboutNamespaces):
		for _, id := range c.candidates("namespaceId namespace customNamespaceId", "ns#") {
			if id != "" {
				st.add("namespace", id, get("v1/console/namespaces?show=all&namespaceId="+id), "namespaceShowName namespaceDesc")
			}
		}
	case c.is(aboutUsers):
		const page = "?search=blur&pageNo=1&pageSize=9&"
		for _, u := range each(get("v1/auth/users" + page + "username=*#*")["pageItems"]) {
			st.add("user", fmt.Sprint(u["username"]), u, "")
		}
		for _, r := range each(get("v1/auth/roles" + page + "role=&username=*#*")["pageItems"]) {
			st.add("role", fmt.Sprint(r["role"], " ", r["username"]), r, "")
		}
		for _, p := range each(get("v1/auth/permissions" + page + "role=*#*")["pageItems"]) {
			st.add("permission", fmt.Sprint(p["role"], " ", p["resource"], " ", p["action"]), p, "")
		}
	}
	return st
}
