package httpapi

import (
	"errors"
	"net/http"
	"strings"

	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/frontend/web"
)

// Content types in the spelling of the protocol.
const (
	plainText = web.PlainText
	jsonType  = web.JSON
)

// answer is a complete response.
type answer struct {
	status      int
	contentType string // empty: none
	body        []byte
}

func text(s string) answer { return answer{http.StatusOK, plainText, []byte(s)} }

func jsonBody(b []byte) answer { return answer{http.StatusOK, jsonType, b} }

func (a answer) write(w http.ResponseWriter) { web.Write(w, a.status, a.contentType, a.body) }

// encoding is the form of results and errors.
type encoding int

const (
	bare     encoding = iota // text, or JSON without an envelope
	envelope                 // {"code":0,"message":"success","data":...}
	rest                     // {"code":200,"message":null,"data":...}
	line                     // as bare; errors end with a newline
)

// dialect is the way in which a group of routes reads parameters and writes answers.
type dialect struct {
	version         int // of Nacos's API; 0: pages and metrics
	results, errors encoding
	missing         string // error for a missing parameter; NAME and TYPE stand for its name and type
}

// Texts for a missing parameter.
const (
	missingV1     = "Param 'NAME' is required."
	missingSpring = "Parameter 'NAME' is missing"
	missingForm   = "Required parameter 'NAME' type TYPE is not present"
	missingSingle = "Required request parameter 'NAME' for method parameter type TYPE is not present"
	missingField  = "required parameter 'NAME' is missing"
)

func (d dialect) lacks(name string) error {
	typ, fault := "String", naming.FaultMissing
	switch name {
	case "port", "checkPort":
		typ = "Integer"
	case "ids":
		typ = "List"
	case "nid", "id":
		typ = "Long"
	case "weight":
		typ = "Double"
	case "enabled", "useInstancePort4Check":
		typ = "Boolean"
	case "healthy":
		typ, fault = "Boolean", naming.FaultHealthMissing
	}
	return &naming.InvalidError{Fault: fault, Field: name, Text: strings.NewReplacer("NAME", name, "TYPE", typ).Replace(d.missing)}
}

// answer encodes the result of a handler.
func (d dialect) answer(result any) answer {
	switch v := result.(type) {
	case answer:
		return v
	case string:
		if d.results == bare || d.results == line {
			return text(v)
		}
	case raw: // the largest answers: they are not copied
		if d.results == bare || d.results == line {
			return jsonBody(v)
		}
	}
	switch d.results {
	case envelope:
		return jsonBody(codeResult(wire.CodeSuccess, result))
	case rest:
		return jsonBody(restResult(result))
	case bare, line:
	}
	return jsonBody(appendValue(nil, result))
}

// codeResult encodes a result of v2 and v3.
func codeResult(code int, data any) raw {
	return object("code", code, "message", wire.CodeMessage(code), "data", data)
}

// restResult encodes a result of the paths of core and console in v1.
func restResult(data any) raw { return object("code", http.StatusOK, "message", nil, "data", data) }

// refuse encodes an error.
func (s *Server) refuse(d dialect, err error, req *http.Request) answer {
	if e, ok := errors.AsType[*web.Error](err); ok {
		return filtered(e, req)
	}
	if e, ok := errors.AsType[*answerError](err); ok {
		return e.answer
	}
	if why, refused := access.Refused(err); refused {
		return refusal(d, why, req)
	}
	r := nacos.Refusal(err)
	switch {
	case d.errors == line:
		return answer{r.Status, plainText, []byte(r.Text + "\n")}
	case r.Param:
		return answer{r.Status, "", []byte(r.Text + "\r\n")}
	case r.Wrapped != "":
		r.Text = r.Wrapped
	case r.Status == http.StatusInternalServerError && d.errors == bare:
		r.Text = "caused: " + r.Text + ";"
	}
	if d.errors == envelope {
		return answer{r.Status, jsonType, codeResult(r.Code, r.Text)}
	}
	return answer{r.Status, plainText, []byte(r.Text)}
}

// filtered encodes an error in the form of requests that Nacos refuses before any handler.
func filtered(e *web.Error, r *http.Request) answer {
	return answer{e.Status, jsonType, e.Body(web.SentPath(r))}
}
