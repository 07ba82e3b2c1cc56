package web

import (
	"bytes"
	"context"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"strconv"

	"rollcall/server/internal/access"
)

// uploadPart is the name of the part that has an archive.
const uploadPart = "file"

// boundaryOf returns the boundary of a multipart form, and "" for another body.
func boundaryOf(r *http.Request) string {
	if media, attributes, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); media == multipartType { // an unreadable type is empty
		return attributes["boundary"]
	}
	return ""
}

// IsMultipart reports whether the body is a multipart form, which may have an upload.
func IsMultipart(r *http.Request) bool { return boundaryOf(r) != "" }

// peekForm returns what readForm reads, and leaves the whole body to the next reader.
func peekForm(r *http.Request) ([]byte, error) {
	first, err := readForm(r)
	if err != nil {
		return nil, badBody("it is incomplete: " + err.Error())
	}
	r.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(first), r.Body), r.Body}
	return first, nil
}

// PeekField returns a field in the first MaxForm bytes of a multipart form, and "" for another body. It
// leaves the whole body to the next reader.
func PeekField(r *http.Request, name string) (string, error) {
	boundary := boundaryOf(r)
	if boundary == "" {
		return "", nil
	}
	first, err := peekForm(r)
	fields := make(Params)
	_ = fields.addParts(first, boundary) // the next reader reports a malformed form
	return fields[name], err
}

// ParseUpload is Parse for a request with an archive. It reads the fields in the first MaxForm bytes of
// the body, which may have the login, and leaves the whole body to [Params.ReadUpload].
func ParseUpload(r *http.Request, knows func(context.Context, access.Credentials) bool) (Params, error) {
	boundary := boundaryOf(r)
	if boundary == "" {
		return Parse(r, nil)
	}
	p, err := ParseQuery(r)
	if err != nil {
		return nil, err
	}
	first, err := peekForm(r)
	if err != nil {
		return nil, err
	}
	err = p.addParts(first, boundary)
	switch {
	case len(first) <= MaxForm && err != nil: // a longer body is incomplete here
		return nil, err
	case len(first) > MaxForm && !knowsSender(r, p, knows):
		return nil, tooLarge(MaxForm, " A larger one needs credentials in a header, in the query or before the part file.")
	}
	return p, p.decode("", "")
}

// ReadUpload passes the part named file to receive, if there is one, and adds all other fields. The body
// may have limit bytes for the file, and MaxForm for the rest.
func (p Params) ReadUpload(r *http.Request, limit int64, receive func(io.Reader) error) error {
	boundary := boundaryOf(r)
	if boundary == "" || r.ContentLength == 0 {
		return nil
	}
	body := &io.LimitedReader{R: r.Body, N: limit + MaxForm}
	parts := multipart.NewReader(body, boundary)
	for n, files, room := 0, 0, MaxForm; ; n++ {
		part, err := parts.NextPart()
		switch {
		case err == io.EOF: //nolint:errorlint // a wrapped one reports a missing last boundary
			return p.decode("", "")
		case err != nil:
		case n == maxFields:
			return tooManyFields()
		case part.FormName() == uploadPart:
			if files++; files > 1 {
				return badBody("it has several parts named file: send one in each request")
			}
			if err := receive(part); err != nil {
				return err
			}
		default:
			var value []byte
			value, err = io.ReadAll(io.LimitReader(part, int64(room)+1))
			if room -= len(value) + len(part.FormName()); room < 0 {
				return NewError(http.StatusRequestEntityTooLarge, "The fields of the form have more than "+strconv.Itoa(MaxForm)+" bytes. Send the archive as the part named file.")
			}
			p.set(part.FormName(), string(value))
		}
		switch {
		case err != nil && body.N == 0:
			return tooLarge(int(limit)+MaxForm, "")
		case err != nil:
			return badBody(Printable(err.Error()))
		}
	}
}
