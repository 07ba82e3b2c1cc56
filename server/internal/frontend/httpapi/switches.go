package httpapi

import (
	"net/http"
	"strings"

	"rollcall/naming"
	"rollcall/server/internal/frontend/web"
)

// switchDomain is the JSON of the switches. Switches that Rollcall does not have are constants,
// so that tools find every name.
type switchDomain struct {
	Name                 string         `json:"name"`
	Masters              *string        `json:"masters"`
	AdWeightMap          map[string]int `json:"adWeightMap"`
	DefaultCache         int64          `json:"defaultCacheMillis"`
	DistroThreshold      float64        `json:"distroThreshold"`
	DistroEnabled        bool           `json:"distroEnabled"`
	EnableStandalone     bool           `json:"enableStandalone"`
	IncrementalList      []string       `json:"incrementalList"`
	ServerStatusPeriod   int64          `json:"serverStatusSynchronizationPeriodMillis"`
	ServiceStatusPeriod  int64          `json:"serviceStatusSynchronizationPeriodMillis"`
	DisableAddIP         bool           `json:"disableAddIP"`
	SendBeatOnly         bool           `json:"sendBeatOnly"`
	DistroServerExpired  int64          `json:"distroServerExpiredMillis"`
	EnableAuthentication bool           `json:"enableAuthentication"`
	OverriddenStatus     *string        `json:"overriddenServerStatus"`
	HealthCheckWhiteList []string       `json:"healthCheckWhiteList"`
	Checksum             *string        `json:"checksum"`
	naming.Switches
}

// pushVersions are the lowest client versions that receive UDP pushes. They have other names in
// v3.
type pushVersions struct {
	Go     string `json:"pushGoVersion"`
	Java   string `json:"pushJavaVersion"`
	Python string `json:"pushPythonVersion"`
	C      string `json:"pushCVersion"`
	CSharp string `json:"pushCSharpVersion"`
}

type pushVersions3 struct {
	Go     string `json:"pushVersionOfGo"`
	Java   string `json:"pushVersionOfJava"`
	Python string `json:"pushVersionOfPython"`
	C      string `json:"pushVersionOfC"`
	CSharp string `json:"pushVersionOfCsharp"`
}

func (s *Server) switches(q *request) (any, error) {
	now := s.node.Switches()
	d := switchDomain{
		Name: "00-00---000-NACOS_SWITCH_DOMAIN-000---00-00", AdWeightMap: map[string]int{},
		DefaultCache: 3000, DistroThreshold: 0.7, DistroEnabled: true, EnableStandalone: true,
		IncrementalList: []string{}, ServerStatusPeriod: 2000, ServiceStatusPeriod: 5000,
		DistroServerExpired: 10000, HealthCheckWhiteList: []string{}, Switches: now,
	}
	if now.StatusChanged {
		d.OverriddenStatus = &now.OverriddenStatus
	}
	versions := pushVersions{now.PushGo, now.PushJava, now.PushDNS, now.PushC, now.PushCSharp}
	if q.isV3() {
		return struct {
			switchDomain
			pushVersions3
		}{d, pushVersions3(versions)}, nil
	}
	return struct {
		switchDomain
		pushVersions
	}{d, versions}, nil
}

// changeSwitch changes a switch on all nodes; with debug on this node only.
func (s *Server) changeSwitch(q *request) (any, error) {
	entry, value := q.Text("entry", ""), q.Word("value")
	if entry == "healthCheckEnabled" && q.isV3() { // the name that the list of switches has
		entry = "check"
	}
	here, err := q.Boolean("debug", false)
	if err == nil && entry == "limitedUrlMap" {
		value, err = q.List("value") // not trimmed: a blank value is invalid
	}
	if err != nil {
		return nil, err
	}
	return "ok", q.registry.ChangeSwitch(q.Context(), entry, value, here)
}

// shut returns the answer to a request that the node does not serve now, because it is starting
// or because of a switch. Changes of switches are always served.
func (s *Server) shut(r *http.Request) (answer, bool) {
	if s.node.Ready() != nil {
		return unavailable("STARTING"), true
	}
	now := s.node.Switches()
	if len(now.LimitedURLs) == 0 && now.OverriddenStatus == "" || r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "/switches") {
		return answer{}, false
	}
	longest := ""
	for prefix := range now.LimitedURLs {
		if strings.HasPrefix(r.URL.Path, prefix) && len(prefix) > len(longest) {
			longest = prefix
		}
	}
	if longest != "" {
		return answer{status: now.LimitedURLs[longest]}, true
	}
	read := r.Method == http.MethodGet || r.Method == http.MethodHead
	switch status := now.OverriddenStatus; {
	case status == "", status == "UP", !strings.HasPrefix(r.URL.Path, "/nacos/v1/ns/"),
		status == "READ_ONLY" && read, status == "WRITE_ONLY" && !read, strings.HasPrefix(web.Agent(r), "Nacos-Server"):
		return answer{}, false
	default:
		return unavailable(status), true
	}
}

// unavailable is the answer of a node in a state other than UP. Clients repeat the request, and
// keep the lists that they have.
func unavailable(state string) answer {
	return answer{status: http.StatusServiceUnavailable, body: []byte("server is " + state + "now, please try again later!")}
}
