package syntax

import (
	"encoding/xml"
	"errors"
	"io"
	"strings"
)

func checkXML(text string) *Error {
	decoder := xml.NewDecoder(strings.NewReader(text))
	decoder.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
	for {
		_, err := decoder.Token()
		if syntaxErr, ok := errors.AsType[*xml.SyntaxError](err); ok && !strings.Contains(text, "<!DOCTYPE") {
			return errorAt(text, int(decoder.InputOffset())-1, syntaxErr.Msg)
		}
		if err != nil {
			return nil
		}
	}
}
