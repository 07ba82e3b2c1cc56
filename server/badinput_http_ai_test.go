package server_test

// badEndpointsAI has the routes for MCP servers and agents. The recordings of Nacos have their bad values.
func badEndpointsAI() (out []badEndpoint) {
	const names = "namespaceId=bad&mcpName=s&agentName=a"
	const writes = names + "&serverSpecification={}&agentCard={}"
	add := func(method, path, request string) {
		out = append(out, badEndpoint{method, path, badV2, "", request, ""})
	}
	for _, prefix := range []string{"/nacos/v3/admin/ai/", "/nacos/v3/console/ai/", "/v3/console/ai/"} {
		for _, kind := range []string{"mcp", "a2a"} {
			add("GET", prefix+kind+"/list", names)
			add("GET", prefix+kind, names)
			add("POST", prefix+kind, writes)
			add("PUT", prefix+kind, writes)
			add("DELETE", prefix+kind, names)
		}
		add("GET", prefix+"a2a/version/list", names)
	}
	add("GET", "/nacos/v3/client/ai/mcp", names)
	add("GET", "/nacos/v3/client/ai/capabilities", "")
	return out
}
