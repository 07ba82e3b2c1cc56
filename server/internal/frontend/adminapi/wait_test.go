package adminapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/server/internal/frontend/web"
)

func TestWait_ChecksItsRequest(t *testing.T) {
	t.Parallel()
	n := guarded(t)
	shop := n.login(t, "shop")
	post := func(body string) response { return n.send(t, "POST "+prefix+"configs/wait", shop, web.JSON, body) }
	const own = `{"namespace":"shop","dataId":"a"}`
	post(`{"configs":[`+own+`,{"dataId":"secret"}]}`).requireError(t, http.StatusForbidden, api.CodeForbidden, "no role")
	for body, words := range map[string]string{
		`{"timeout":5}`:                         "body.timeout has a JSON number",
		`{}`:                                    "body.configs is empty",
		`{"configs":[` + own + `,` + own + `]}`: "body.configs.1 repeats a",
		`{"configs":[` + own + `],"timeout":"5"}`:                     `body.timeout is "5"`,
		`{"configs":[` + own + `],"timeout":"6m"}`:                    `body.timeout is "6m"`,
		`{"configs":[` + own + `],"continue":"x"}`:                    "body.continue cannot be read",
		`{"configs":[{"namespace":"shop","dataId":"a","number":-1}]}`: "body.configs.0.number is -1",
	} {
		post(body).requireError(t, http.StatusBadRequest, api.CodeInvalid, words)
	}

	var p api.ConfigProgress
	for range 2 {
		answer := post(fmt.Sprintf(`{"configs":[%s],"timeout":"1m","continue":%q}`, own, p.Continue))
		require.Equal(t, http.StatusOK, answer.status, answer.body)
		require.NoError(t, json.Unmarshal([]byte(answer.body), &p))
		require.False(t, p.Complete)
		require.Equal(t, api.DeliveryNotFound, p.Items[0].State)
	}
}
