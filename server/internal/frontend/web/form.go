package web

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"unicode"

	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/request/agent"
)

// Sizes of a form in bytes.
const (
	// SmallForm is the size up to which the buffer is allocated by the declared length.
	SmallForm = 4 << 10
	MaxForm   = 2 << 20
	// MaxConfigForm holds a content of MaxForm bytes with every byte escaped, and the other parameters.
	MaxConfigForm = 7 << 20
)

// maxFields limits the names of a form and the parts of a multipart form. Even an empty part costs memory.
const maxFields = 1000

const (
	formType      = "application/x-www-form-urlencoded"
	multipartType = "multipart/form-data"
)

// Parse merges the query and a form body; only [Params.List] reads more than the first value of a name.
// A body may have MaxForm bytes, or MaxConfigForm if larger is not nil and accepts the parameters at its beginning.
func Parse(r *http.Request, larger func(Params) bool) (Params, error) {
	p := make(Params, 8)
	// The Go SDK of Nacos escapes neither the bodies of PUT nor, in version 1, queries (protocol/http.md 1.2).
	unescaped := agent.Of(Agent(r)).UnescapedForms
	if err := p.add(r.URL.RawQuery, unescaped); err != nil {
		return nil, err
	}
	media, attributes := formType, map[string]string(nil)
	if text := r.Header.Get("Content-Type"); text != formType { // the usual case
		media, attributes, _ = mime.ParseMediaType(text) // an unreadable type is empty
	}
	if r.Body != nil && r.ContentLength != 0 && (media == formType || media == multipartType) {
		add := func(p Params, body []byte) error {
			if media == multipartType {
				return p.addParts(body, attributes["boundary"])
			}
			return p.add(string(body), unescaped && r.Method == http.MethodPut)
		}
		if err := p.addBody(r, add, larger); err != nil {
			return nil, err
		}
	}
	return p, p.decode(attributes["charset"], Agent(r))
}

// ParseConfig is Parse for a request that writes a configuration. Only a known caller may send a body
// of more than MaxForm bytes: strangers must not make the node hold more.
func ParseConfig(r *http.Request, knows func(context.Context, access.Credentials) bool) (Params, error) {
	p, err := Parse(r, func(first Params) bool { return knowsSender(r, first, knows) })
	if size := len(p["content"]); size > MaxForm {
		return nil, NewError(http.StatusRequestEntityTooLarge, "The parameter content has "+strconv.Itoa(size)+" bytes: the limit is "+strconv.Itoa(MaxForm)+". Divide it into several configurations.")
	}
	return p, err
}

// ParseQuery reads the query alone, and leaves the body to the handler.
func ParseQuery(r *http.Request) (Params, error) {
	p := make(Params)
	if err := p.add(r.URL.RawQuery, false); err != nil {
		return nil, err
	}
	return p, p.decode("", "")
}

// addBody reads the body within its limit, and passes it to add.
func (p Params) addBody(r *http.Request, add func(Params, []byte) error, larger func(Params) bool) error {
	body, err := readForm(r)
	if err == nil && len(body) > MaxForm {
		if larger == nil {
			return tooLarge(MaxForm, "")
		}
		first := maps.Clone(p)
		_ = add(first, body) // the last value is incomplete
		if !larger(first) {
			return tooLarge(MaxForm, " A larger one needs credentials in a header, in the query or before the parameter content.")
		}
		rest := bytes.NewBuffer(body)
		_, err = rest.ReadFrom(io.LimitReader(r.Body, MaxConfigForm-MaxForm))
		if body = rest.Bytes(); len(body) > MaxConfigForm {
			return tooLarge(MaxConfigForm, " Divide the parameter content into several configurations.")
		}
	}
	if err != nil {
		return badBody("it is incomplete: " + err.Error())
	}
	return add(p, body)
}

// readForm reads a body up to one byte beyond MaxForm.
func readForm(r *http.Request) ([]byte, error) {
	if r.ContentLength <= 0 || r.ContentLength > SmallForm {
		return io.ReadAll(io.LimitReader(r.Body, MaxForm+1))
	}
	body := make([]byte, r.ContentLength)
	_, err := io.ReadFull(r.Body, body)
	return body, err
}

func tooLarge(limit int, advice string) error {
	return NewError(http.StatusRequestEntityTooLarge, "The body is larger than "+strconv.Itoa(limit)+" bytes."+advice)
}

func tooManyFields() error {
	return NewError(http.StatusRequestEntityTooLarge,
		"The request has more than "+strconv.Itoa(maxFields)+" parameters. Send a list as one parameter, with commas.")
}

func badBody(why string) error {
	return &naming.InvalidError{Fault: naming.FaultValue, Field: "body", Text: "The form in the body cannot be read, " + why + "."}
}

// WithBodyHint turns the error for a missing parameter into 415 if the body is JSON, which is not read.
func WithBodyHint(r *http.Request, err error) error {
	invalid, ok := errors.AsType[*naming.InvalidError](err)
	if !ok || r.ContentLength == 0 || !strings.Contains(strings.ToLower(r.Header.Get("Content-Type")), "json") {
		return err
	}
	return NewError(http.StatusUnsupportedMediaType, strings.TrimSuffix(invalid.Text, ".")+". A body in JSON is not read: send the parameters in the query, or as a form.")
}

// badParam returns the error for a parameter that cannot be read. It omits the value, which may be a
// password.
func badParam(name, why string) error {
	name = Printable(name)
	return &naming.InvalidError{Fault: naming.FaultValue, Field: name, Text: "Param '" + name + "' is illegal, " + why + "."}
}

// Printable prepares arbitrary bytes of a request for an error.
func Printable(s string) string {
	return strings.Map(func(r rune) rune {
		if r == unicode.ReplacementChar || !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, naming.Clip(s))
}

// add reads pairs from a query or an URL-encoded body. If the sender is known to leave values
// unescaped, JSON and values that cannot be unescaped are taken as they are.
func (p Params) add(raw string, unescaped bool) error {
	large, buffers := len(raw) > SmallForm, make(repeats)
	for raw != "" {
		if len(p) > maxFields {
			return tooManyFields()
		}
		var pair string
		pair, raw, _ = strings.Cut(raw, "&")
		sentName, sent, _ := strings.Cut(pair, "=")
		name, ok := unescape(sentName)
		if !ok {
			return badEscape(sentName)
		}
		value, ok := unescape(sent)
		switch {
		case unescaped && (!ok || strings.HasPrefix(sent, "{")):
			value = sent
		case !ok:
			return badEscape(name)
		}
		if large { // a stored name must not keep the whole body in memory
			value = strings.Clone(value)
		}
		p.collect(name, value, buffers)
	}
	return nil
}

// unescape decodes a part of a form; ok is false for a malformed escape.
func unescape(s string) (text string, ok bool) {
	if strings.IndexByte(s, '%') < 0 && strings.IndexByte(s, '+') < 0 {
		return s, true
	}
	text, err := url.QueryUnescape(s)
	return text, err == nil
}

func badEscape(name string) error {
	return badParam(name, "it has a % without two hexadecimal digits: write % as %25, or use curl --data-urlencode")
}

// addParts reads a multipart form. It skips the upload named file, which is an archive and no text.
func (p Params) addParts(body []byte, boundary string) error {
	buffers := make(repeats)
	parts := multipart.NewReader(bytes.NewReader(body), boundary)
	var value bytes.Buffer
	for range maxFields + 1 {
		part, err := parts.NextPart()
		if err == io.EOF { //nolint:errorlint // a wrapped one reports a missing last boundary
			return nil
		}
		if err == nil {
			value.Reset()
			_, err = value.ReadFrom(part)
		}
		switch {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return badBody("it ends before its last boundary")
		case err != nil:
			return badBody(Printable(err.Error()))
		case part.FormName() != uploadPart:
			p.collect(part.FormName(), value.String(), buffers)
		}
	}
	return tooManyFields()
}

// set keeps the first value of a name.
func (p Params) set(name, value string) {
	if _, ok := p[name]; !ok && name != "" {
		p[name] = value
	}
}
