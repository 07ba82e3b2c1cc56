package adminapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"rollcall/naming"
	"rollcall/server/access"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/frontend/web"
)

// input is the way in which a route of the earlier style reads a request.
type input int

const (
	// inQuery leaves the body to the handler, and accepts basic authentication.
	inQuery input = iota
	// inForm also reads a form in the body. A GET has the parameter consistent.
	inForm
)

// answer is a complete response in the earlier style.
type answer struct {
	status      int
	contentType string // empty: none
	body        []byte
}

func line(status int, text string) answer { return answer{status, web.PlainText, []byte(text + "\n")} }

// earlierRoute returns a route in the earlier style, which also serves while the node starts. The
// handler returns an [answer], a string, or a value to encode as JSON. For the names of the parameters
// see [web.ParametersOf].
func earlierRoute(in input, method, path string, permission access.Permission, handler func(*request) (any, error), summary, parameters string) route {
	return func(g *gate) web.Route {
		consistent := in == inForm && method == http.MethodGet
		r := web.Route{Method: method, Path: path, Permission: permission, Summary: summary, Parameters: web.ParametersOf(path, parameters)}
		r.Serve = func(w http.ResponseWriter, sent *http.Request) {
			q := &request{Request: sent, w: w}
			var result any
			err := q.readForm(g, in, permission)
			if err == nil {
				err = q.pass(g, &r, credentials(sent, q.Params, in == inQuery), []option{anytime}, func() (err error) {
					if err = q.prepare(r.Parameters, consistent); err == nil {
						result, err = handler(q)
					}
					return asAnswered(err)
				})
			}
			if !q.begun {
				a := encodeEarlier(result, err, sent.URL.Path)
				web.Write(w, a.status, a.contentType, a.body)
			}
		}
		described := r
		if consistent {
			described.Parameters = web.ParametersOf(path, parameters+" consistent")
		}
		return described
	}
}

// asAnswered gives a mistake of the caller the sentence of the answer, for the audit log. Errors about
// accounts keep their own words, which name the next step.
func asAnswered(err error) error {
	invalid, ok := errors.AsType[*naming.InvalidError](err)
	if !ok {
		return err
	}
	r := nacos.Refusal(err)
	if invalid.Fault == naming.FaultAccount {
		r.Text = err.Error()
	}
	return r
}

func (q *request) readForm(g *gate, in input, permission access.Permission) (err error) {
	switch {
	case in == inQuery:
		q.Params, err = web.ParseQuery(q.Request)
	case permission == access.WriteConfig:
		q.Params, err = web.ParseConfig(q.Request, g.Knows)
	default:
		q.Params, err = web.Parse(q.Request, nil)
	}
	return err
}

// refuseIgnored refuses a change with a parameter that limits the effect of the other routes, and that this one lacks.
func (q *request) refuseIgnored(parameters []web.Parameter) error {
	has := func(name string) bool {
		return slices.ContainsFunc(parameters, func(p web.Parameter) bool { return p.Name == name })
	}
	for _, name := range []string{"dryRun", "namespace"} {
		if _, sent := q.Params[name]; !sent || has(name) || q.Method == http.MethodGet || q.Method == http.MethodHead {
			continue
		}
		next := "/openapi.yaml lists its parameters"
		if name == "namespace" && has("namespaceId") {
			next = "send namespaceId"
		}
		text := fmt.Sprintf("nothing was changed, because this endpoint has no parameter '%s': %s", name, next)
		return &naming.InvalidError{Fault: naming.FaultValue, Field: name, Text: text}
	}
	return nil
}

// prepare waits for a consistent read if the request asks for one, and checks the parameters.
func (q *request) prepare(parameters []web.Parameter, consistent bool) error {
	if err := q.refuseIgnored(parameters); err != nil {
		return err
	}
	if consistent {
		wait, err := q.Flag("consistent")
		if wait {
			err = q.Backend.Registry.AwaitConsistent(q.Context())
		}
		if err != nil {
			return err
		}
	}
	for _, p := range parameters {
		if p.In == "path" {
			q.Params[p.Name] = q.PathValue(p.Name)
		} else if p.Required && q.Word(p.Name) == "" {
			return web.WithBodyHint(q.Request, &naming.InvalidError{Fault: naming.FaultMissing, Field: p.Name, Text: "required parameter '" + p.Name + "' is missing"})
		}
	}
	return nil
}

// encodeEarlier encodes the result or the error of a handler.
func encodeEarlier(result any, err error, path string) answer {
	if err != nil {
		why, refused := access.Refused(err)
		if refused && why.Busy {
			err = web.NewError(http.StatusServiceUnavailable, nacos.Text(why))
		}
		switch whole, ok := errors.AsType[*web.Error](err); {
		case ok:
			return answer{whole.Status, web.JSON, whole.Body(path)}
		case refused:
			return line(http.StatusForbidden, nacos.Text(why))
		case errors.Is(err, access.ErrStarting):
			return answer{http.StatusServiceUnavailable, "", []byte("server is STARTINGnow, please try again later!")}
		}
		r := nacos.Refusal(err)
		return line(r.Status, r.Text)
	}
	switch v := result.(type) {
	case answer:
		return v
	case string:
		return answer{http.StatusOK, web.PlainText, []byte(v)}
	}
	encoded, err := json.Marshal(result)
	if err != nil {
		return line(http.StatusInternalServerError, err.Error())
	}
	return answer{http.StatusOK, web.JSON, encoded}
}

// serviceKey reads the key of a service: by its grouped name, or with its group in another parameter.
func (q *request) serviceKey() naming.ServiceKey {
	k := naming.ServiceKey{Namespace: q.Text("namespaceId", naming.DefaultNamespace), Group: q.Text("groupName", naming.DefaultGroup), Name: q.Params["serviceName"]}
	if group, name, grouped := naming.SplitGrouped(k.Name); grouped && group != "" && name != "" {
		k.Group, k.Name = group, name
	}
	return k
}

// service reads the service that a request names, and checks the caller's permission for it.
func (q *request) service() (naming.ServiceKey, error) {
	k := q.serviceKey()
	if err := naming.CheckKey(k); err != nil {
		return k, err
	}
	return k, q.Allow(k)
}
