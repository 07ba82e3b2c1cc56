package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/frontend/web"
)

// Result codes of imports and clones, which Nacos sends with the status 200.
const (
	codeNoNamespaceV1 = 100001
	codeBadMetadata   = 100002
	codeUnreadable    = 100004
	codeNothingFound  = 100005
	codeNothingChosen = 100006
)

// transferTimeout bounds each step of a transfer: the upload, the writes, and a
// pause of a download.
const transferTimeout = 5 * time.Minute

const exportParameters = "ids dataId appName"

// transferV1 is the path on which parameters select the transfers of v1.
const transferV1 = "/nacos/v1/cs/configs"

// transfersV1 returns the calls on that path by the parameter that selects them, in the order of precedence.
func (s *Server) transfersV1() []route {
	return []route{
		{"GET", "exportV2", access.ReadConfig, s.exportConfigs, "", exportParameters + " tenant group exportV2"},
		{"GET", "export", access.ReadConfig, s.exportConfigsOld, "", exportParameters + " tenant group export"},
		{"POST", "import", access.WriteConfig, s.importConfigs, "", "policy namespace import"},
		{"POST", "clone", access.WriteConfig, s.cloneConfigs, "", "policy tenant= clone"},
	}
}

// transfersV3 returns the routes of the admin API or of the console, which differ in the name of the export, and in
// the parameters for the target and the source of a clone.
func (s *Server) transfersV3(export, cloneNamespaces string) []route {
	return []route{
		{"GET", "config/" + export, access.ReadConfig, s.exportConfigs, "Export configurations as a zip", exportParameters + " namespaceId groupName"},
		{"POST", "config/import", access.WriteConfig, s.importConfigs, "Import the zip in the part named file of a multipart form", "policy namespaceId"},
		{"POST", "config/clone", access.WriteConfig, s.cloneConfigs, "Copy the configurations that a JSON array names into a namespace", "policy " + cloneNamespaces},
	}
}

func (e *entry) clones() bool { return strings.HasSuffix(e.path, "clone") }

// bodySize returns the largest body that parse or the handler reads.
func (q *request) bodySize() web.Size {
	mayImport := q.URL.Path == transferV1 || strings.HasSuffix(q.entry.path, "import")
	switch {
	case q.entry.permission != access.WriteConfig:
		return web.Size{Limit: web.MaxForm}
	case mayImport && web.IsMultipart(q.Request):
		return web.Size{Limit: transfer.MaxUpload + web.MaxForm, Upload: true}
	default:
		return web.Size{Limit: web.MaxConfigForm}
	}
}

// parse reads the parameters of a request. It leaves the body of an import or a clone to the handler, and
// replaces the entry if a parameter selects a transfer of v1.
func (s *Server) parse(q *request) (p params, err error) {
	web.ExpectForm(q.Request, q.bodySize(), s.gate.Knows)
	call := q.entry.path
	if q.URL.Path == transferV1 {
		if call, err = s.selectTransfer(q); err != nil {
			return nil, err
		}
	}
	switch {
	case q.entry.permission != access.WriteConfig:
		p, err = web.Parse(q.Request, nil)
	case strings.HasSuffix(call, "import"):
		return web.ParseUpload(q.Request, s.gate.Knows)
	case q.entry.clones():
		return web.ParseQuery(q.Request)
	default:
		p, err = web.ParseConfig(q.Request, s.gate.Knows)
	}
	if err != nil || q.URL.Path != transferV1 || call != "" {
		return p, err
	}
	for _, r := range s.transfersV1() { // the plain call would do something else
		if selected, err := p.Boolean(r.path, false); selected || err != nil {
			return nil, q.configFault(cmp.Or(err, web.BadValue(r.path, p[r.path], "in the query of a "+r.method+" request")))
		}
	}
	return p, nil
}

// selectTransfer returns the parameter that selects a transfer, and makes that the entry of the request. The
// parameter is in the query; that of an import may also be a field beside the zip.
func (s *Server) selectTransfer(q *request) (string, error) {
	query := q.URL.Query()
	if q.entry.method == http.MethodPost && !query.Has("import") {
		field, err := web.PeekField(q.Request, "import")
		if err != nil {
			return "", err
		}
		query.Set("import", field)
	}
	for _, r := range s.transfersV1() {
		selected, err := params{r.path: query.Get(r.path)}.Boolean(r.path, false)
		if err != nil {
			return "", q.configFault(err)
		}
		if selected && r.method == q.entry.method {
			q.entry = &entry{q.dialect, r, web.ParametersOf(transferV1, r.parameters)}
			return r.path, nil
		}
	}
	return "", nil
}

// answerError is a failure with a response of its own. Its text is for the audit, and has no contents.
type answerError struct {
	answer
	text string
}

func (e *answerError) Error() string { return e.text }

// transferResult encodes the result of an import or a clone.
func (q *request) transferResult(code int, message string, data raw) answer {
	a := jsonBody(object("code", code, "message", message, "data", data))
	if q.version == 1 {
		a.contentType = jsonText
	}
	return a
}

// transferFailure refuses an import or a clone with a result code.
func (q *request) transferFailure(code int, message string) error {
	return &answerError{q.transferResult(code, message, object("succCount", 0)), fmt.Sprint("refused with the code ", code)}
}

// transferTarget returns the namespace and the policy of an import or a clone, once this node has all
// acknowledged writes.
func (q *request) transferTarget(namespace string) (string, appconfig.Policy, error) {
	namespace = cmp.Or(namespace, naming.DefaultNamespace)
	word, err := q.Choice("policy", "abort", "skip", "overwrite")
	if err = cmp.Or(err, naming.CheckNamespace(namespace)); err != nil {
		return "", 0, q.configFault(err)
	}
	if err := q.pass.Allow(naming.ServiceKey{Namespace: namespace}); err != nil {
		return "", 0, err
	}
	_ = http.NewResponseController(q.w).SetWriteDeadline(time.Now().Add(transferTimeout + time.Minute)) // the usual one stays otherwise
	if err := q.registry.AwaitConsistent(q.Context()); err != nil {
		return "", 0, err
	}
	err = q.checkTransferNamespace(namespace)
	return namespace, map[string]appconfig.Policy{"": appconfig.Abort, "abort": appconfig.Abort, "skip": appconfig.Skip, "overwrite": appconfig.Overwrite}[word], err
}

// checkTransferNamespace refuses a namespace that was not created and has no configurations.
func (q *request) checkTransferNamespace(namespace string) error {
	if _, err := q.registry.Namespace(namespace); !faulty(err, naming.FaultNamespaceUnknown) {
		return err
	}
	if q.configs.Counts()[namespace] > 0 {
		return nil
	}
	code, message := wire.CodeNamespaceUnknown, wire.CodeMessage(wire.CodeNamespaceUnknown)
	if q.version == 1 {
		code, message = codeNoNamespaceV1, "目标 namespace 不存在"
	}
	if !q.entry.clones() { // a clone keeps the text that the recordings of Nacos have
		message += fmt.Sprintf(": no namespace has the id %s. Check the id, or run: rollcall namespace add %[1]s", namespace)
	}
	return q.transferFailure(code, message)
}

// transfer checks and writes the items of an import or a clone, and returns the fields of the result.
func (s *Server) transfer(q *request, items []appconfig.Item, policy appconfig.Policy, kind string) ([]any, error) {
	for _, item := range items {
		if err := q.pass.Allow(item.Key); err != nil {
			return nil, err
		}
	}
	author := consistency.AuthorOf(q.Context())
	author.Routine = false // no application imports at its start
	ctx, cancel := context.WithTimeout(consistency.WithAuthor(q.Context(), author), transferTimeout)
	defer cancel()
	w := q.configWrite()
	w.Note, w.Batch = kind, transfer.NewBatch(kind, "")
	if kind == api.BatchImport {
		w.Batch.Source = api.SourceManual
	}
	outcomes, err := q.configs.Import(ctx, items, policy, w)
	if err != nil {
		return nil, s.transferError(q, err, outcomes)
	}
	var conflicts, skipped []naming.ServiceKey
	for n, o := range outcomes {
		if o.Effect == appconfig.EffectConflict {
			conflicts = append(conflicts, items[n].Key)
		}
		if o.Effect == appconfig.EffectSkipped {
			skipped = append(skipped, items[n].Key)
		}
	}
	fields := []any{"succCount", len(items) - len(conflicts) - len(skipped), "skipCount", len(skipped)}
	name := func(k naming.ServiceKey) raw { return object("dataId", k.Name, "group", k.Group) }
	if len(conflicts) > 0 {
		fields = append(fields, "failData", array(conflicts, name))
	}
	if len(skipped) > 0 {
		fields = append(fields, "skipData", array(skipped, name))
	}
	return fields, nil
}

// transferError returns the first error of an import or a clone, and says how much is written.
func (s *Server) transferError(q *request, err error, outcomes []appconfig.Outcome) error {
	written, failed := 0, 0
	for _, o := range outcomes {
		if o.Changed {
			written++
		} else if o.Err != nil {
			failed++
		}
	}
	r := nacos.Refusal(err)
	state := fmt.Sprintf("Of %d configurations, %d failed and %d were written", len(outcomes), failed, written)
	if r.Status >= http.StatusInternalServerError {
		state += "; further writes may still take effect. Repeat the call with the policy SKIP or OVERWRITE"
	}
	r.Param, r.Text = false, fmt.Sprintf("%v. %s.", err, state)
	if text, quotes := appconfig.ForAuthor(err); quotes {
		audited := r.Text
		r.Text = fmt.Sprintf("%s. %s.", text, state)
		return &answerError{s.refuse(q.dialect, r, q.Request), audited}
	}
	return r
}

// transferDone encodes a success. The message is that of v1.
func (q *request) transferDone(message string, fields []any) answer {
	if q.version == 1 {
		return q.transferResult(http.StatusOK, message, object(fields...))
	}
	return q.transferResult(wire.CodeSuccess, wire.CodeMessage(wire.CodeSuccess), object(fields...))
}
