package httpapi

import (
	"net/http"
	"strconv"
	"strings"

	"rollcall/naming"
)

// serverSettings returns the settings of the node, all of which are texts or null (http.md
// 2.9). Those of configuration management have the defaults of Nacos: tools look for the names.
// Tools choose their login path by the version, so it needs no credentials.
func (s *Server) serverSettings(q *request) (any, error) {
	port := strconv.Itoa(s.cfg.Port)
	mode := "standalone"
	if len(q.operator.Nodes()) > 1 {
		mode = "cluster"
	}
	secured := s.guard.Secured()
	return object(
		"version", q.protocolVersion(), "startup_mode", mode, "function_mode", nil, "server_port", port,
		"auth_enabled", strconv.FormatBool(secured), "login_page_enabled", strconv.FormatBool(secured), "auth_system_type", "nacos",
		"auth_admin_request", strconv.FormatBool(secured && len(s.guard.Admins()) == 0),
		"console_ui_enabled", "true", "datasource_platform", "", "plugin_datasource_log_enabled", "false",
		"config_retention_days", "30", "notifyConnectTimeout", "100", "notifySocketTimeout", "200",
		"isHealthCheck", "true", "maxHealthCheckFailCount", "12", "maxContent", "10485760",
		"isManageCapacity", "true", "isCapacityLimitCheck", "false", "defaultClusterQuota", "100000", "defaultGroupQuota", "200",
		"defaultMaxSize", "102400", "defaultMaxAggrCount", "10000", "defaultMaxAggrSize", "1024",
	), nil
}

// serverState returns the settings without an envelope.
func (s *Server) serverState(q *request) (any, error) {
	settings, err := s.serverSettings(q)
	return jsonBody(appendValue(nil, settings)), err
}

// notReady returns the reason why the node does not serve, in the words of the protocol; empty
// if it does.
func (s *Server) notReady() string {
	if err := s.node.Ready(); err != nil {
		return "naming not in readiness: " + err.Error()
	}
	if status := s.node.Switches().OverriddenStatus; status != "" && status != "UP" {
		return "naming not in readiness: the switch overriddenServerStatus is " + status
	}
	return ""
}

func (s *Server) readinessV1(*request) (any, error) {
	if why := s.notReady(); why != "" {
		return answer{http.StatusInternalServerError, plainText, []byte(why)}, nil
	}
	return text("OK"), nil
}

func (s *Server) readiness(q *request) (any, error) {
	why := s.notReady()
	if why == "" {
		return "ok", nil
	}
	a := jsonBody(object("code", 30000, "message", why, "data", nil))
	if strings.Contains(q.URL.Path, "/v3/console/") {
		a.status = http.StatusInternalServerError
	}
	return a, nil
}

// greeting answers health checks of v1. It counts the services that the caller may read.
func (s *Server) greeting(q *request) (any, error) {
	port := strconv.Itoa(s.cfg.Port)
	_, services := q.registry.SearchPage(naming.Search{Visible: q.pass.Visible()}, 1, 0)
	return object("msg", "Hello! I am Nacos-Naming and healthy! total services: "+strconv.Itoa(services)+", local port:"+port), nil
}

// actuator encodes an answer of Spring's actuator.
func actuator(status int, body raw) answer {
	return answer{status, "application/vnd.spring-boot.actuator.v3+json", body}
}

func (s *Server) actuatorHealth(*request) (any, error) {
	if s.notReady() != "" {
		return actuator(http.StatusServiceUnavailable, object("status", "DOWN")), nil
	}
	return actuator(http.StatusOK, object("status", "UP")), nil
}

func (s *Server) actuatorMetrics(q *request) (any, error) {
	families, err := s.metrics.Gather() // sorted by name
	names := make([]string, len(families))
	for n, f := range families {
		names[n] = f.GetName()
	}
	return actuator(http.StatusOK, object("names", names)), err
}
