package httpapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"rollcall/api"
	"rollcall/internal/text/entries"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/frontend/web"
)

// cloneChoice is an element of the body of a clone. The admin API has other names than v1 and the console.
type cloneChoice struct {
	CfgID           json.Number `json:"cfgId"`
	DataID          string      `json:"dataId"`
	Group           string      `json:"group"`
	ConfigID        json.Number `json:"configId"`
	TargetDataID    string      `json:"targetDataId"`
	TargetGroupName string      `json:"targetGroupName"`
}

// cloneChoices reads the body of a clone, and returns the id of each choice.
func (q *request) cloneChoices() (choices []*cloneChoice, ids []uint64, err error) {
	body, err := io.ReadAll(http.MaxBytesReader(q.w, q.Body, web.MaxForm))
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		return nil, nil, web.NewError(http.StatusRequestEntityTooLarge, "The body is larger than "+strconv.Itoa(web.MaxForm)+" bytes. Clone fewer configurations at a time.")
	}
	if err != nil || entries.Check(body) != nil || json.Unmarshal(body, &choices) != nil {
		return nil, nil, &naming.InvalidError{Fault: naming.FaultValue, Field: "body", Text: `The body must be a JSON array such as [{"cfgId":"1","dataId":"copy.yaml"}], with the ids of a list of configurations.`}
	}
	choices = slices.DeleteFunc(choices, func(c *cloneChoice) bool { return c == nil })
	for _, c := range choices {
		text := cmp.Or(c.CfgID, c.ConfigID).String()
		id, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return nil, nil, web.BadValue("cfgId or configId", text, "the id of a configuration")
		}
		ids = append(ids, id)
	}
	return choices, ids, nil
}

// cloneConfigs copies configurations into a namespace. For unknown ids see [request.configsByID].
func (s *Server) cloneConfigs(q *request) (any, error) {
	choices, ids, err := q.cloneChoices()
	if err != nil {
		return nil, q.configFault(err)
	}
	if len(choices) == 0 {
		return nil, q.transferFailure(codeNothingChosen, "No configuration selected")
	}
	// Consoles also send the namespace of the sources, so only the required parameter counts.
	target := slices.IndexFunc(q.entry.parameters, func(p web.Parameter) bool { return p.Required })
	namespace, policy, err := q.transferTarget(q.Word(q.entry.parameters[target].Name))
	if err != nil {
		return nil, err
	}
	source := q.Word("sourceNamespaceId")
	if q.entry.parameters[target].Name == "targetNamespaceId" {
		source = cmp.Or(source, q.Word("namespaceId"))
	}
	sources, err := q.configsByID(ids, source, access.ReadConfig)
	if err != nil {
		return nil, err
	}
	var copies []transfer.Copy
	for n, c := range choices {
		from, ok := sources[ids[n]]
		if !ok {
			continue
		}
		copies = append(copies, transfer.Copy{From: from, KeepTags: true, To: naming.ServiceKey{
			Namespace: namespace,
			Group:     cmp.Or(strings.TrimSpace(cmp.Or(c.Group, c.TargetGroupName)), from.Group),
			Name:      cmp.Or(strings.TrimSpace(cmp.Or(c.DataID, c.TargetDataID)), from.Name),
		}})
	}
	items, err := transfer.Clones(q.Context(), q.configs, copies)
	if err != nil {
		return nil, err
	}
	if len(items) == 0 {
		return nil, q.transferFailure(codeNothingFound, nothingFound)
	}
	fields, err := s.transfer(q, items, policy, api.BatchClone)
	if err != nil {
		return nil, err
	}
	return q.transferDone("Clone Completed Successfully", fields), nil
}
