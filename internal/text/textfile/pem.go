package textfile

import (
	"encoding/pem"
	"fmt"
	"strings"
)

// PEM returns a file of certificates or keys as package pem expects it. A file without a block is
// an error, and so is a damaged block, which package pem would skip.
func PEM(path string) ([]byte, error) {
	text, err := readJoined(path)
	if err != nil {
		return nil, err
	}
	var out []byte
	begun, whole := 0, 0
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line) // a block that was copied from YAML is indented
		if strings.HasPrefix(line, "-----") && strings.Contains(line, "-----BEGIN ") {
			begun++
		}
		out = append(append(out, line...), '\n')
	}
	for block, rest := pem.Decode(out); block != nil; block, rest = pem.Decode(rest) {
		whole++
	}
	switch {
	case strings.TrimSpace(text) == "":
		return nil, fmt.Errorf("%s is empty: it must be a PEM file", path)
	case begun == 0:
		return nil, fmt.Errorf("%s is not PEM: no line begins with -----BEGIN; save text as UTF-8, "+
			"convert DER with `openssl x509 -inform der` or `openssl pkey -inform der`, "+
			"and PKCS #12 with `openssl pkcs12 -nodes`", path)
	case whole < begun:
		return nil, fmt.Errorf("%s has a damaged PEM block: %d begin, and %d can be read; copy the file again, with its line ends", path, begun, whole)
	}
	return out, nil
}
