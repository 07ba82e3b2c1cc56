package adminapi

import (
	"net/http"
	"time"

	"rollcall/api"
	"rollcall/server/access"
)

func configKeyRoutes() []route {
	return []route{
		call("POST", "configs/key", access.Admin, "Replace the data key, and encrypt all configurations and their versions with the new one", replaceConfigKey),
	}
}

func replaceConfigKey(q *request, _, _ none) (none, error) {
	_ = http.NewResponseController(q.w).SetWriteDeadline(time.Now().Add(api.MaxKeyReplacement))
	return none{}, q.Backend.Configs.ReplaceKey(q.Context())
}
