package server_test

import "strings"

func badEndpointsAuth() []badEndpoint {
	const (
		v1, v3 = "/nacos/v1/auth/", "/nacos/v3/auth/"
		rule   = "role=team&resource=shop:*:*&action=r"
		rules  = "role! resource! action!"
		page   = " pageNo!:positiveNo pageSize!:positiveSize"
	)
	out := []badEndpoint{
		{"POST", v1 + "login", badV1, lacksParam, "username=ops&password=x", "username! password!"},
		{"POST", v1 + "users/login", badV1, lacksParam, "username=ops&password=x", "username! password!"},
		{"POST", v3 + "user/login", badV2, lacksParam, "username=ops&password=x", "username! password!"},
		{"POST", v1 + "users/admin", badV1, lacksParam, "password=x", "password:newPassword"},
		{"POST", v1 + "users", badV1, lacksSpring, "username=new&password=x", "username!:newUser password!:newPassword"},
		{"PUT", v1 + "users", badV1, lacksSpring, "username=ops&newPassword=x", "username!:unknownUser newPassword!"},
		{"DELETE", v1 + "users", badV1, lacksSpring, "username=ops", "username!"},
		{"GET", v1 + "users", badV1, lacksParam, "search=blur&pageNo=1&pageSize=10", "search!" + page},
		{"GET", v1 + "users/search", badV1, lacksParam, "username=o", "username!"},
		{"POST", v1 + "roles", badV1, lacksSpring, "role=team&username=ops", "role! username!:userWithoutRole"},
		{"DELETE", v1 + "roles", badV1, lacksSpring, "role=team", "role!"},
		{"GET", v1 + "roles", badV1, lacksParam, "pageNo=1&pageSize=10", page + " search role"},
		{"GET", v1 + "roles/search", badV1, lacksParam, "role=t", "role!"},
		{"POST", v1 + "permissions", badV1, lacksSpring, rule, rules},
		{"DELETE", v1 + "permissions", badV1, lacksSpring, rule, rules},
		{"GET", v1 + "permissions", badV1, "", rule, "role"},

		{"POST", v3 + "user/admin", badV2, lacksForm, "password=x", "password:newPassword"},
		{"POST", v3 + "user", badV2, lacksForm, "username=new&password=x", "username!:newUser password!:newPassword"},
		{"PUT", v3 + "user", badV2, lacksForm, "username=ops&newPassword=x", "username!:unknownUser newPassword!"},
		{"DELETE", v3 + "user", badV2, lacksForm, "username=ops", "username!"},
		{"GET", v3 + "user/list", badV2, lacksForm, "pageNo=1&pageSize=10", page + " search"},
		{"GET", v3 + "user/search", badV2, lacksForm, "username=o", "username!"},
		{"POST", v3 + "role", badV2, lacksForm, "role=team&username=ops", "role! username!:userWithoutRole"},
		{"DELETE", v3 + "role", badV2, lacksForm, "role=team", "role!"},
		{"GET", v3 + "role/list", badV2, lacksForm, "pageNo=1&pageSize=10", page + " search role"},
		{"GET", v3 + "role/search", badV2, lacksForm, "role=t", "role!"},
		{"POST", v3 + "permission", badV2, lacksForm, rule, rules},
		{"DELETE", v3 + "permission", badV2, lacksForm, rule, rules},
		{"GET", v3 + "permission/list", badV2, lacksForm, "pageNo=1&pageSize=10", page + " search role"},
		{"GET", v3 + "permission", badV2, lacksForm, rule, rules},
	}
	for _, e := range out {
		if strings.HasPrefix(e.path, v3) { // the same handlers without the prefix
			e.path, e.params = strings.TrimPrefix(e.path, "/nacos"), ""
			out = append(out, e)
		}
	}
	return out
}
