package adminapi

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/config/delivery"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/service/drain"
)

func waitForHolders(q *request, query api.HoldersQuery, body api.Wait) (p api.HoldersProgress, err error) {
	var w drain.Wait
	timeout, err := q.readWait(body, &w)
	if err != nil {
		return p, err
	}
	p.Holders, err = q.holders(query, &w, timeout)
	if err != nil {
		return p, err
	}
	if p.UnknownAddress && body.Continue == "" {
		if err := q.requireFormerAddress(query); err != nil {
			return p, err
		}
	}
	p.Continue, err = q.encodeWait(w, access.WriteService)
	return p, err
}

// requireFormerAddress refuses addresses without a stored registration or removal. Nobody has a mistyped address in a
// list, so its wait would succeed at once.
func (q *request) requireFormerAddress(query api.HoldersQuery) error {
	asked := api.EventQuery{ServiceName: query.ServiceName}
	asked.Kind = fmt.Sprintf("%s,%s,%s,%s,%s,%s", api.EventRegistered, api.EventReplaced, api.EventDeregistered,
		api.EventExpired, api.EventConnectionLost, api.EventOrphanRemoved)
	for address := range strings.SplitSeq(query.Address, ",") {
		asked.Address = strings.TrimSpace(address)
		found, err := q.Backend.Events.Newest(q.Context(), asked, q.Visible(), 1)
		if err != nil || len(found.Items) > 0 {
			return err
		}
	}
	return &api.Error{
		Code: api.CodeNotFound, Field: "address",
		Text: "no instance is or was recently registered at " + web.Printable(query.Address),
		Hint: "check the address: rollcall instance list shows the instances, and rollcall events their removals",
	}
}

func waitForListeners(q *request, _ none, body api.ConfigWait) (p api.ConfigProgress, err error) {
	var w delivery.Wait
	timeout, err := q.readWait(body.Wait, &w)
	if err != nil {
		return p, err
	}
	versions, err := q.allowedVersions(body.Configs)
	if err != nil {
		return p, err
	}
	ctx, cancel := q.waitContext(timeout)
	defer cancel()
	p = q.Backend.Listeners.Await(ctx, &w, versions, timeout)
	p.Continue, err = q.encodeWait(w, access.WriteConfig)
	return p, err
}

func (q *request) allowedVersions(asked []api.ConfigVersion) ([]delivery.Version, error) {
	if len(asked) == 0 {
		return nil, missingValue("configs", `name the configurations, such as {"configs":[{"dataId":"shop.yaml"}]}`, "body.configs is empty")
	}
	versions, seen := make([]delivery.Version, len(asked)), make(map[naming.ServiceKey]bool)
	for n, v := range asked {
		k, err := q.allowedConfig(v.ConfigName)
		switch {
		case err != nil:
			return nil, err
		case v.Number < 0:
			return nil, badValue("configs", "leave it out for the present version",
				"body.configs.%d.number is %d: it must be above 0", n, v.Number)
		case v.MD5 != nil && gray.ParseSum(*v.MD5).Shown() != *v.MD5:
			return nil, badValue("configs", "send the md5 of the answer to the change, or leave it out",
				"body.configs.%d.md5 is %q: it must be 32 hexadecimal digits in lower case, or empty", n, web.Printable(*v.MD5))
		case seen[k]:
			return nil, conflictingValue("configs", "name each configuration once", "body.configs.%d repeats %s", n, k.Name)
		}
		versions[n], seen[k] = delivery.Version{Key: k, Number: v.Number, MD5: v.MD5}, true
	}
	return versions, nil
}

// readWait returns the timeout of a request, and reads the state of the wait that it continues, if any.
func (q *request) readWait(body api.Wait, state any) (time.Duration, error) {
	timeout, err := time.ParseDuration(cmp.Or(body.Timeout, "0"))
	if err != nil || timeout < 0 || timeout > api.MaxWaitTimeout {
		return 0, badValue("timeout", "send a duration with a unit, such as 30s or 2m",
			"body.timeout is %q: it must be from 0s to %s", web.Printable(body.Timeout), api.MaxWaitTimeout)
	}
	if body.Continue != "" && q.decodeWait(body.Continue, state) != nil {
		return 0, badValue("continue", "send the field continue of the previous answer unchanged, or none to begin a new wait",
			"body.continue cannot be read")
	}
	return timeout, nil
}

// encryptedWait begins the encrypted state of a wait. A plain one has no dot.
const encryptedWait = "encrypted."

// encodeWait returns the state of a wait for the caller. The state lists clients, so it is encrypted unless the caller
// may identify all of them.
func (q *request) encodeWait(state any, write access.Permission) (string, error) {
	text, err := confirm.Encode(state)
	if err != nil || q.Identified(write, naming.AllVisible()).ShowsAll() {
		return text, err
	}
	return encryptedWait + base64.RawURLEncoding.EncodeToString(q.Sealer().Protect([]byte(text))), nil
}

func (q *request) decodeWait(text string, state any) error {
	if encoded, encrypted := strings.CutPrefix(text, encryptedWait); encrypted {
		protected, err := base64.RawURLEncoding.DecodeString(encoded)
		if err != nil {
			return err
		}
		plain, _, _ := q.Sealer().Reveal(protected) // after a failure it is empty, which Decode refuses
		text = string(plain)
	}
	return confirm.Decode(text, state)
}

// waitContext gives the request the time for a wait. The context ends when this node shuts down, so that the
// caller gets an incomplete result.
func (q *request) waitContext(timeout time.Duration) (context.Context, context.CancelFunc) {
	web.Idle(q.Request)
	// A writer without deadlines needs no extension.
	_ = http.NewResponseController(q.w).SetWriteDeadline(time.Now().Add(timeout + time.Minute))
	ctx, cancel := context.WithCancel(q.Context())
	closing := web.Closing(q.Request)
	go func() {
		select {
		case <-closing:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}
