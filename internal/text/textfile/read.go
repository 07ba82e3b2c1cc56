package textfile

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"
)

// maxSize ends the reading of a device or a pipe that has no end.
const maxSize = 128 << 20

// Read returns the text of a file in UTF-8, without a byte order mark and with \n for each line end.
func Read(path string) (string, error) { return open(path, ReadFrom) }

// ReadFrom is Read for a stream. Errors call it name, such as "standard input".
func ReadFrom(name string, r io.Reader) (string, error) {
	text, err := readUnicode(name, r)
	if err == nil && (!utf8.ValidString(text) || strings.Contains(text, "\x00")) {
		err = notUTF8(name, []byte(text))
	}
	if err != nil {
		return "", err
	}
	return text, nil
}

// ASCII is Read for formats in which only ASCII has a meaning, such as PEM. Comments may have any
// encoding, so the result need not be UTF-8. Joined files may each have a byte order mark.
func ASCII(path string) (string, error) {
	return open(path, func(name string, r io.Reader) (string, error) {
		text, err := readUnicode(name, r)
		return strings.ReplaceAll(text, "\n"+utf8Mark, "\n"), err
	})
}

// Line returns the only line of a file, such as a password, without its end. Blanks are part of
// the line. An empty line is an error, and so is text in a further line. No error quotes the text.
func Line(path string) (string, error) { return open(path, LineFrom) }

// LineFrom is Line for a stream, which it reads to its end.
func LineFrom(name string, r io.Reader) (string, error) {
	text, err := ReadFrom(name, r)
	line, rest, _ := strings.Cut(text, "\n")
	switch {
	case err != nil:
		return "", err
	case strings.TrimSpace(rest) != "":
		return "", fmt.Errorf("%s has more than one line: it must have only one", name)
	case line == "":
		return "", fmt.Errorf("%s is empty: it must have one line", name)
	}
	return line, nil
}

// Verbatim returns a file in UTF-8 byte for byte, with its byte order mark and its line ends. It
// refuses every other encoding, because the readers of the text would get other bytes than the file has.
func Verbatim(path string) (string, error) { return open(path, VerbatimFrom) }

// VerbatimFrom is Verbatim for a stream.
func VerbatimFrom(name string, r io.Reader) (string, error) {
	raw, err := readAll(name, r)
	if err != nil {
		return "", err
	}
	if err := Check(name, raw); err != nil {
		return "", err
	}
	return string(raw), nil
}

// Check returns the error of [Verbatim] for bytes that are in memory.
func Check(name string, raw []byte) error {
	if !utf8.Valid(raw) || foreignFormat(raw) != "" {
		return notUTF8(name, raw)
	}
	return nil
}

func open(path string, read func(string, io.Reader) (string, error)) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }() // it was only read
	if info, err := file.Stat(); err == nil && info.IsDir() {
		return "", fmt.Errorf("%s is a directory: name a file", path)
	}
	return read(path, file)
}

func readAll(name string, r io.Reader) ([]byte, error) {
	raw, err := io.ReadAll(io.LimitReader(r, maxSize+1))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	if len(raw) > maxSize {
		return nil, fmt.Errorf("%s has more than %d MB: name a text file", name, maxSize>>20)
	}
	return raw, nil
}

// readUnicode applies the byte order mark and unifies line ends. Bytes that are not UTF-8 remain.
func readUnicode(name string, r io.Reader) (string, error) {
	raw, err := readAll(name, r)
	if err != nil {
		return "", err
	}
	if e, ok := marked(raw); ok {
		if raw, ok = e.decode(raw); !ok {
			return "", fmt.Errorf("%s begins as %s, but is truncated or continues in another encoding: save it as UTF-8", name, e.name)
		}
	}
	if foreignFormat(raw) != "" {
		return "", notUTF8(name, raw)
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(bytes.TrimPrefix(raw, []byte(utf8Mark)))), nil
}
