package persistent

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"syscall"

	"github.com/tidwall/gjson"

	. "rollcall/integration"
)

// send makes the request of an act.
func (a act) send(n *Node) (Response, error) {
	if a.config {
		return a.sendToConfig(n)
	}
	service := Service{Name: a.subject}
	if a.read {
		return n.TryRaw(http.MethodGet, V1List, Consistent(service.Params()).Encode(), "")
	}
	method := http.MethodPost
	if a.value == 0 {
		method = http.MethodDelete
	}
	instance := Persistent(service.At("127.1.0.1", 80)).With(Params{"metadata": "value=" + strconv.Itoa(a.value)})
	return n.TryRaw(method, V1Instance, instance.Encode(), "")
}

func (a act) sendToConfig(n *Node) (Response, error) {
	name := Params{"dataId": a.subject, "group": "DEFAULT_GROUP"}
	content := VersionedContent(a.value)
	switch {
	case a.read:
		return n.TryRaw(http.MethodGet, V1Configs, name.With(Params{"consistent": strconv.FormatBool(!a.local)}).Encode(), "")
	case a.condition == ifChecksum:
		form := name.With(Params{"content": content}).Encode()
		return n.TryRaw(http.MethodPost, V1Configs, "", form, WithHeader("casMd5", VersionedChecksum(a.expected)))
	case a.value == 0:
		if a.condition == ifNumber {
			name["ifNumber"] = strconv.Itoa(a.expected)
		}
		return n.TryRaw(http.MethodDelete, OwnConfig, name.Encode(), "")
	}
	body := `{"content":` + strconv.Quote(content)
	if a.condition == ifNumber {
		body += `,"ifNumber":` + strconv.Itoa(a.expected)
	}
	return n.TryRaw(http.MethodPatch, OwnConfig, name.Encode(), body+"}", WithHeader("Content-Type", "application/json"))
}

// interpret returns the result of an act. It returns false for a read that proves nothing, and for a write that
// certainly had no effect and has not seen the state.
func (a act) interpret(r Response, err error) (got actResult, ok bool) {
	switch {
	case err != nil:
		return actResult{unknown: true}, !a.read && !errors.Is(err, syscall.ECONNREFUSED)
	case a.config && r.Status == http.StatusNotFound:
		return actResult{missing: !a.read}, true
	case a.config && r.Status == http.StatusConflict:
		return actResult{conflict: true}, true
	case r.Status != http.StatusOK:
		return actResult{unknown: true}, !a.read && strings.Contains(r.Body, "outcome unknown")
	case a.read && a.config:
		return actResult{value: int(gjson.Parse(strings.TrimPrefix(r.Body, "version:")).Int())}, !a.local
	case a.read:
		return actResult{value: int(gjson.Get(r.Body, "hosts.0.metadata.value").Int())}, true
	}
	changed := gjson.Get(r.Body, "changed") // only our own API has these fields
	return actResult{number: int(gjson.Get(r.Body, "number").Int()), missing: changed.Exists() && !changed.Bool()}, true
}
