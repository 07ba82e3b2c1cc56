package adminapi

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

// input is the way in which a form-style route reads a request.
type input int

const (
	inQuery    input = iota // it reads the query, and accepts basic authentication
	inForm                  // it also reads a form in the body
	withBackup              // inQuery, and the handler reads an [endpoint.Backup] from the body
)

// plainText is a result that is no JSON.
type plainText = endpoint.Text

// done is the result of a change.
const done plainText = "ok\n"

// formStyle returns the route of an endpoint that was released before the JSON dialect. It also serves while the node
// starts. A string parameter reaches the handler as it was sent.
func formStyle[P, R any](
	in input, e endpoint.Form[P, R], permission access.Permission, summary string, handler func(*request, P) (R, error),
) route {
	return func(g *gate) web.Route {
		r := web.Route{
			Method: e.Method, Path: e.FullPath(), Permission: permission, Summary: summary,
			Parameters: parametersOf(reflect.TypeFor[P]()),
			Result:     reflect.TypeFor[R](), Error: reflect.TypeFor[formBody](), ErrorHeader: api.ErrorHeader,
		}
		if in == withBackup {
			r.Body = reflect.TypeFor[endpoint.Backup]()
		}
		r.Serve = func(w http.ResponseWriter, sent *http.Request) {
			q := &request{Request: sent, w: w}
			var result R
			err := q.readForm(g, in, permission)
			if err == nil {
				err = q.pass(g, &r, credentials(sent, q.ForLogin(r.Parameters), in != inForm), []option{anytime}, func() (err error) {
					var parameters P
					if err = q.readParameters(r.Parameters, reflect.ValueOf(&parameters).Elem()); err == nil {
						err = q.inKnownNamespace(q.targetOf(&r), permission, func() (err error) {
							result, err = handler(q, parameters)
							return err
						})
					}
					return asAnswered(err)
				})
			}
			if err == nil && !q.begun {
				err = writeFormResult(w, result)
			}
			if err != nil {
				writeFormError(w, sent.URL.Path, err)
			}
		}
		return r
	}
}

// writeFormResult writes nothing if it returns an error.
func writeFormResult(w http.ResponseWriter, result any) error {
	if media, ok := result.(web.Media); ok {
		web.Write(w, http.StatusOK, media.MediaType(), []byte(reflect.ValueOf(result).String()))
		return nil
	}
	encoded, err := json.Marshal(result)
	if err == nil {
		web.Write(w, http.StatusOK, web.JSON, encoded)
	}
	return err
}

func (q *request) readForm(g *gate, in input, permission access.Permission) (err error) {
	switch {
	case in != inForm:
		q.Params, err = web.ParseQuery(q.Request)
	case permission == access.WriteConfig:
		web.ExpectForm(q.Request, web.Size{Limit: web.MaxConfigForm}, g.Knows)
		q.Params, err = web.ParseConfig(q.Request, g.Knows)
	default:
		web.ExpectForm(q.Request, web.Size{Limit: web.MaxForm}, g.Knows)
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
		return released(&api.Error{Code: api.CodeInvalid, Reason: api.ReasonUnexpected, Field: name, Text: text})
	}
	return nil
}

// readParameters sets the fields of a struct, which are the parameters in their order. It ignores unknown parameters.
func (q *request) readParameters(parameters []web.Parameter, into reflect.Value) error {
	if err := q.refuseIgnored(parameters); err != nil {
		return err
	}
	for n, f := range queryFields(into.Type()) {
		p, field := parameters[n], into.FieldByIndex(f.Index)
		if p.In == "path" {
			q.Params[p.Name] = q.PathValue(p.Name)
		} else if p.Required && q.Word(p.Name) == "" {
			missing := &naming.InvalidError{Fault: naming.FaultMissing, Field: p.Name, Text: "required parameter '" + p.Name + "' is missing"}
			return web.WithBodyHint(q.Request, missing)
		}
		value, sent := q.Params[p.Name]
		if !sent || p.Type == "boolean" && q.Word(p.Name) == "" {
			continue
		}
		if field.Kind() == reflect.Pointer {
			field.Set(reflect.New(field.Type().Elem()))
			field = field.Elem()
		}
		if p.Type != "boolean" {
			field.SetString(value)
			continue
		}
		on, err := q.Flag(p.Name)
		if err != nil {
			return err
		}
		field.SetBool(on)
	}
	return nil
}

// orDefault returns a parameter, or def if it is blank.
func orDefault(value, def string) string {
	if strings.TrimSpace(value) == "" {
		return def
	}
	return value
}

// serviceKeyOf returns the key of a service: by its grouped name, or with its group in another parameter.
func serviceKeyOf(namespace, group, service string) naming.ServiceKey {
	k := naming.ServiceKey{Namespace: orDefault(namespace, naming.DefaultNamespace), Group: orDefault(group, naming.DefaultGroup), Name: service}
	if group, name, grouped := naming.SplitGrouped(k.Name); grouped && group != "" && name != "" {
		k.Group, k.Name = group, name
	}
	return k
}

// serviceKey returns the service that the parameters name, for the gate.
func (q *request) serviceKey() naming.ServiceKey {
	if q.Params["serviceName"] == "" && q.Params["namespaceId"] == "" {
		query := q.URL.Query() // the gate asks before the parameters are read
		get := func(name string) string { return cmp.Or(q.Params[name], query.Get(name)) }
		return serviceKeyOf(get("namespace"), get("group"), cmp.Or(get("service"), get("dataId")))
	}
	return serviceKeyOf(q.Params["namespaceId"], q.Params["groupName"], q.Params["serviceName"])
}

// formService is [serviceKeyOf] that checks the key, and the caller's permission for it.
func (q *request) formService(namespace, group, service string) (naming.ServiceKey, error) {
	k := serviceKeyOf(namespace, group, service)
	if err := naming.CheckKey(k); err != nil {
		return k, err
	}
	return k, q.Allow(k)
}
