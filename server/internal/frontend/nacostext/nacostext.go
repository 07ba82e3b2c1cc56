// Package nacostext words an invalid request as Nacos does. The front ends answer clients with these sentences.
package nacostext

import (
	"cmp"
	"iter"
	"maps"
	"net/url"
	"strconv"
	"strings"

	"rollcall/naming"
)

// check identifies a check of the core. An empty field stands for all that have no entry.
type check struct {
	rule  naming.Rule
	field string
}

const notNumber = `For input string: "{value}"`

// sentences has the answer for each check; see fill for the placeholders.
var sentences = map[check]string{ //nolint:gochecknoglobals // a constant table
	{naming.RuleLength, ""}:     "Param '{field}' is illegal, the param length should not exceed {detail}.",
	{naming.RuleCharacters, ""}: "Param '{field}' is illegal, illegal characters should not appear in the param.",
	{naming.RuleBlanks, ""}:     "Param '{field}' is illegal, '{value}' should have no blanks around it.",
	{naming.RuleNumber, ""}:     notNumber,

	{naming.RuleRequired, "ip"}:                    "Param 'ip' is required.",
	{naming.RuleFormat, "ip"}:                      "Param 'ip' is illegal, '{value}' is neither an IP address nor a host name.{ detail}",
	{naming.RuleUnknown, "ip"}:                     "no matched ip found!",
	{naming.RuleEmpty, "ip"}:                       "no ips found for cluster {cluster} in service {service}",
	{naming.RuleReserved, "ip"}:                    "{address} is registered over gRPC, and only its client can deregister it; take it out of traffic: curl -X PATCH 'http://{detail}/nacos/v1/ns/instance?{disable}'",
	{naming.RuleRange, "port"}:                     "Param 'port' is illegal, the value should be between 0 and 65535.",
	{naming.RuleRange, "weight"}:                   "instance format invalid: The weights range from 0.0 to 10000.0",
	{naming.RuleCharacters, "clusterName"}:         "Instance 'clusterName' should be characters with only 0-9a-zA-Z-. (current: {value})",
	{naming.RuleConflict, naming.MetaBeatInterval}: "Instance 'heart beat interval' must less than 'heart beat timeout' and 'ip delete timeout'.",
	{naming.RuleUnknown, naming.MetaIDGenerator}:   "Metadata '{field}' is illegal, '{value}' is neither simple nor snowflake.",
	{naming.RuleConflict, "ephemeral"}:             "Current service {service} is {detail} service, can't register {value} instance.",
	{naming.RuleConflict, "instances"}:             "Current service {service} is {detail} service, can't batch register {value} instance.",
	{naming.RuleConflict, "healthy"}:               "health check is still working, service: {service}, cluster: {cluster}",
	{naming.RuleReserved, "healthy"}:               "health check is still working, service: {service}, cluster: {cluster}: {address} is ephemeral, and its client says whether it is alive",

	{naming.RuleUnknown, "serviceName"}:    "service {service} not found!",
	{naming.RuleExists, "serviceName"}:     "specified service {service} already exists!",
	{naming.RuleConflict, "serviceName"}:   "Service {service} is not empty, can't be delete. Please unregister instance first",
	{naming.RuleRange, "protectThreshold"}: "Param 'protectThreshold' is illegal, the value should be a number from 0 to 1.",
	{naming.RuleFormat, "selector"}:        "Selector parses failed: the expression should be INSTANCE.metadata.x = 'y' or SERVICE.metadata.x = 'y', joined by &.",
	{naming.RuleLength, "healthChecker"}:   "Param 'healthChecker' is illegal, {text}.",
	{naming.RuleRequired, "healthChecker"}: "Param 'healthChecker' is illegal, {text}.",
	{naming.RuleUnknown, "namespaceId"}:    "namespaceId [ {value} ] not exist",
	{naming.RuleExists, "namespaceId"}:     "namespaceId [{value}] already exist.",
	{naming.RuleReserved, "namespaceId"}:   "namespaceId [{value}] is default namespace id and already exist.",

	{naming.RuleSwitch, ""}:               "Param 'value' is illegal, the switch {field} should be {detail}.",
	{naming.RuleUnknown, "entry"}:         "Param 'entry' is illegal, there is no switch '{short}'.",
	{naming.RuleRange, "pushCacheMillis"}: "min cache time for http or tcp is too small(<10000)",
	{naming.RuleFormat, "value"}:          "json param invalid.",
	{naming.RuleRange, "min"}:             "min check time for http or tcp is too small(<500)",
	{naming.RuleRange, "max"}:             "max check time for http or tcp is too small(<3000)",
	{naming.RuleRange, "factor"}:          "malformed factor",
	{naming.RuleFormat, "limitedUrlMap"}:  "invalid input for limited urls",
	{naming.RuleUnknown, "pushVersion"}:   "unsupported client type: {value}",
	{naming.RuleFormat, "pushVersion"}:    `illegal version, must match: [0-9]+\.[0-9]+\.[0-9]+`,

	{naming.RuleUnknown, "username"}:  "user {short} not exist!{ detail}",
	{naming.RuleExists, "username"}:   "user '{value}' already exist!",
	{naming.RuleReserved, "username"}: "cannot delete admin: {value}",
	{naming.RuleUnknown, "role"}:      "role {short} not found!",
	{naming.RuleExists, "role"}:       "user '{detail}' already bound to the role '{value}'!",

	{naming.RuleRequired, "dataId"}:    "invalid dataId : {short}",
	{naming.RuleRequired, "group"}:     "invalid group : {short}",
	{naming.RuleRequired, "content"}:   "content is blank : {short}",
	{naming.RuleLength, "desc"}:        "too long desc, over {detail}",
	{naming.RuleLength, "config_tags"}: "too long tag, over {detail}",
	{naming.RuleCount, "config_tags"}:  "too much config_tags, over {detail}",
	{naming.RuleLength, "tag"}:         "too long tag, over {detail}",
	{naming.RuleCharacters, "tag"}:     "invalid tag : {short}",
	{naming.RuleCount, "releases"}:     "gray config version is over max count :{detail}",
}

// Of returns the sentence of Nacos for an error; empty if Nacos has none.
func Of(e *naming.InvalidError) string { return fill(template(e), e) }

// Templates yields the sentences with their placeholders, in any order.
func Templates() iter.Seq[string] { return maps.Values(sentences) }

// template returns the sentence for an error with its placeholders; empty if there is none.
func template(e *naming.InvalidError) string {
	if e.Rule == naming.RuleNoEffect {
		return idleSwitch(e.Field, e.Value)
	}
	return cmp.Or(sentences[check{e.Rule, e.Field}], sentences[check{e.Rule, ""}])
}

// fill replaces the placeholders of a template, and adds the place in a batch.
func fill(template string, e *naming.InvalidError) string {
	if template == "" {
		return ""
	}
	if e.Element != "" {
		template += " ({element})"
	}
	svc, k := e.Service, e.Instance
	disable := url.Values{
		"namespaceId": {svc.Namespace}, "groupName": {svc.Group}, "serviceName": {svc.Name},
		"clusterName": {k.Cluster}, "ip": {k.IP}, "port": {strconv.Itoa(k.Port)}, "enabled": {"false"},
	}
	return strings.NewReplacer(
		"{text}", e.Text, "{field}", e.Field, "{value}", e.Value, "{short}", naming.Clip(e.Value),
		"{detail}", e.Detail, "{ detail}", strings.TrimRight(" "+e.Detail, " "), "{element}", e.Element,
		"{service}", svc.Grouped(), "{cluster}", k.Cluster, "{address}", k.Address(), "{disable}", disable.Encode(),
	).Replace(template)
}

// idleSwitch returns the template with which Nacos refuses the value of a switch that has no effect
// in Rollcall; empty if Nacos accepts it. The core refuses such a switch without reading the value.
func idleSwitch(entry, value string) string {
	n, err := strconv.ParseInt(value, 10, 64)
	f, floatErr := strconv.ParseFloat(value, 64)
	switch {
	case entry == "distroThreshold" && floatErr != nil, strings.HasSuffix(entry, "Millis") && err != nil:
		return notNumber
	case entry == "distroThreshold" && !(f > 0):
		return "distroThreshold can not be zero or negative: " + strconv.FormatFloat(f, 'f', 1, 64)
	case entry == "defaultCacheMillis" && n < 1000:
		return "min default cache time  is too small(<1000)"
	case entry == "serverStatusSynchronizationPeriodMillis" && n < 1000:
		return "{field} is too small(<15000)"
	case entry == "serviceStatusSynchronizationPeriodMillis" && n < 5000:
		return "{field} is too small(<5000)"
	}
	return ""
}
