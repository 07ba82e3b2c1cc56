package textfile

import (
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// maxSize ends the reading of a device or a pipe that has no end.
const maxSize = 128 << 20

// Read returns the text of a file in UTF-8, without a byte order mark and with \n for each line end.
func Read(path string) (string, error) { return open(path, ReadFrom) }

// ReadFrom is Read for a stream. Errors call it name, such as "standard input".
func ReadFrom(name string, r io.Reader) (string, error) {
	text, err := decode(name, r)
	if err != nil {
		return "", err
	}
	return refuse(name, text, strings.IndexAny(text, "\x00\uFFFD")) // U+FFFD matches invalid UTF-8 too
}

// Data is Read for files in which a program has saved the data of users, which may have U+FFFD.
func Data(path string) (string, error) { return open(path, DataFrom) }

// DataFrom is Data for a stream.
func DataFrom(name string, r io.Reader) (string, error) {
	text, err := decode(name, r)
	if err != nil {
		return "", err
	}
	return refuse(name, text, max(strings.IndexByte(text, 0), indexInvalid(text)))
}

// ASCII is Read for formats in which only ASCII has a meaning, such as secrets. Comments may have any
// encoding, so the result need not be UTF-8. Joined files may each have a byte order mark.
func ASCII(path string) (string, error) {
	text, err := readJoined(path)
	if err != nil {
		return "", err
	}
	return refuse(path, text, strings.IndexByte(text, 0))
}

func readJoined(path string) (string, error) {
	text, err := open(path, decode)
	return strings.ReplaceAll(text, "\n\uFEFF", "\n"), err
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

// Verbatim returns a file in UTF-8 byte for byte, with its byte order mark and its line ends. It decodes
// nothing, and refuses bytes that are not UTF-8.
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
	if utf8.Valid(raw) {
		return nil
	}
	text := string(raw)
	_, err := refuse(name, text, indexInvalid(text))
	return err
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

// decode applies the byte order mark and unifies line ends. Bytes that are not UTF-8 remain, and
// damaged UTF-16 becomes U+FFFD.
func decode(name string, r io.Reader) (string, error) {
	raw, err := readAll(name, r)
	if err != nil {
		return "", err
	}
	if raw, _, err = transform.Bytes(unicode.BOMOverride(transform.Nop), raw); err != nil {
		return "", fmt.Errorf("decode %s: %w", name, err)
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(raw)), nil
}

// indexInvalid returns the offset of the first byte that is not UTF-8, or -1.
func indexInvalid(text string) int {
	for at, r := range text {
		if r == utf8.RuneError && !strings.HasPrefix(text[at:], "\uFFFD") {
			return at
		}
	}
	return -1
}

// refuse returns the error for a character at an offset, or the text if the offset is -1.
func refuse(name, text string, at int) (string, error) {
	if at < 0 {
		return text, nil
	}
	return "", fmt.Errorf("%s is not UTF-8: line %d has another encoding, such as GBK or UTF-16, or a damaged "+
		"character; save it as UTF-8, or convert it, for example with `iconv -f GBK -t UTF-8`",
		name, 1+strings.Count(text[:at], "\n"))
}
