package server_test

// badConfig names a configuration that is there.
const badConfig = "dataId=a&group=g&groupName=g&namespaceId=fixtures"

func badEndpointsConfig() (out []badEndpoint) {
	const publish, row, previous = badConfig + "&content=y", badConfig + "&nid=1", badConfig + "&id=1"
	add := func(prefix, form string, calls ...[3]string) {
		for _, c := range calls {
			out = append(out, badEndpoint{c[0], prefix + c[1], form, "", c[2], ""})
		}
	}
	history := [][3]string{{"GET", "history", row}, {"GET", "history/previous", previous}, {"GET", "history/configs", badConfig}}
	common := append([][3]string{{"GET", "config", badConfig}, {"POST", "config", publish}, {"DELETE", "config", badConfig}, {"GET", "history/list", badConfig}}, history...)
	v3 := append([][3]string{
		{"GET", "config/list", badConfig},
		{"GET", "config/listener", badConfig},
		{"GET", "config/beta", badConfig},
		{"DELETE", "config/beta", badConfig},
		{"POST", "config/import", badConfig},
		{"POST", "config/clone", badConfig + "&targetNamespaceId=fixtures"},
	}, common...)
	add("/nacos/v1/cs/", badV1, append([][3]string{
		{"GET", "configs", badConfig},
		{"POST", "configs", publish},
		{"DELETE", "configs", badConfig},
		{"GET", "configs/catalog", badConfig},
		{"GET", "health", ""},
		{"GET", "listener", "ip=127.0.0.1"},
		{"GET", "configs/listener", badConfig},
		{"POST", "configs/listener", "Listening-Configs=a%02g%02%01"},
	}, history...)...)
	add("/nacos/v2/cs/", badV2, append([][3]string{{"GET", "config/searchDetail", "pageNo=1&pageSize=1"}, {"GET", "history/detail", row}}, common...)...)
	add("/nacos/v3/client/cs/", badV2, [3]string{"GET", "config", badConfig})
	add("/nacos/v3/admin/cs/", badV2, append([][3]string{
		{"DELETE", "config/batch", "ids=1"},
		{"GET", "config/export", badConfig},
		{"POST", "config/gray", publish + "&grayName=east&grayRuleExp=zone=east&grayVersion=1.0.0"},
		{"GET", "config/gray", badConfig + "&grayName=east"},
		{"DELETE", "config/gray", badConfig + "&grayName=east"},
		{"PUT", "config/metadata", badConfig + "&desc=d"},
		{"GET", "listener", "ip=127.0.0.1"},
	}, v3...)...)
	for _, console := range []string{"/nacos/v3/console/cs/", "/v3/console/cs/"} {
		add(console, badV2, append([][3]string{
			{"DELETE", "config/batchDelete", "ids=1"},
			{"GET", "config/export2", badConfig},
			{"GET", "config/searchDetail", badConfig},
			{"GET", "config/listener/ip", "ip=127.0.0.1"},
		}, v3...)...)
	}
	return out
}
