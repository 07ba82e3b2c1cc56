package input

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// ParseBool reads a boolean in lower case, such as yes or off.
func ParseBool(word string) (bool, error) {
	switch word {
	case "true", "t", "yes", "y", "on", "1":
		return true, nil
	case "false", "f", "no", "n", "off", "0":
		return false, nil
	}
	return false, errors.New("it must be true or false; yes, no, on, off, 1 and 0 also work")
}

// PlainNumber matches a number without a unit.
var PlainNumber = regexp.MustCompile(`^[-+]?\d+(\.\d+)?$`)

var (
	blankAtUnit   = regexp.MustCompile(`(\d) +([a-zµ])|([a-z]) +(\d)`)
	daysOrWeeks   = regexp.MustCompile(`[\d.]+[dw]`)
	groupedNumber = regexp.MustCompile(`^[-+]?[1-9]\d{0,2}([.,' \x{a0}\x{202f}]\d{3})+$`)
	sizeWithUnit  = regexp.MustCompile(`^([\d.,_]+) *(?:([kmg])(?:i?b|i)?|b)$`)
)

// ErrRange is returned for a number that does not fit its type.
var ErrRange = errors.New("the number is too large")

// isNanoseconds reports whether a plain number is a duration as programs in Go write it. One below 100ms is more
// likely meant as seconds or milliseconds. So is 2592000000, which is 30 days in milliseconds, and hardly 2.592s.
func isNanoseconds(n int64) bool {
	d := time.Duration(n)
	wholeDaysInMs := n%(24*time.Hour).Milliseconds() == 0
	return d >= 100*time.Millisecond && d%time.Millisecond == 0 && (d%time.Second == 0 || !wholeDaysInMs)
}

// ParseAge also accepts never, which is the longest duration.
func ParseAge(word string) (time.Duration, error) {
	if word == "never" {
		return math.MaxInt64, nil
	}
	d, err := ParseDuration(word)
	switch {
	case err != nil:
		return 0, fmt.Errorf("%w; never also works", err)
	case PlainNumber.MatchString(word) && d > 0 && d < time.Hour: // a misread unit would delete history
		return 0, errors.New("a duration needs its unit, such as 30d or 12h; never also works")
	}
	return d, nil
}

// ParseDuration reads a duration in lower case. It also knows days and weeks.
func ParseDuration(word string) (time.Duration, error) {
	inHours := daysOrWeeks.ReplaceAllStringFunc(blankAtUnit.ReplaceAllString(word, "$1$2$3$4"), func(part string) string {
		n, err := strconv.ParseFloat(part[:len(part)-1], 64)
		if err != nil {
			return part
		}
		if strings.HasSuffix(part, "w") {
			n *= 7
		}
		return strconv.FormatFloat(n*24, 'f', -1, 64) + "h"
	})
	d, err := time.ParseDuration(inHours)
	ns, errNumber := parseSettingNumber(word)
	switch {
	case err == nil:
		return d, nil
	case errNumber == nil && isNanoseconds(ns):
		return time.Duration(ns), nil
	case PlainNumber.MatchString(word):
		return 0, fmt.Errorf("a duration needs its unit, such as %ss or %[1]sms", word)
	}
	return 0, errors.New("it must be a duration with the unit ms, s, m, h, d or w, such as 500ms, 1.5s or 1h30m")
}

// ParseSize returns a number of units, which are B, KB, MB or GB. The text may name another one
// of them. Without a unit the setting is a plain number.
func ParseSize(word, unit string) (int64, error) {
	m := sizeWithUnit.FindStringSubmatch(word)
	if unit == "" || m == nil {
		return parseSettingNumber(word)
	}
	bytesOf := map[string]int64{"B": 1, "KB": 1 << 10, "MB": 1 << 20, "GB": 1 << 30}
	from, to := bytesOf[strings.ToUpper(m[2])+"B"], bytesOf[unit]
	n, err := parseSettingNumber(m[1])
	switch {
	case err != nil:
		return 0, err
	case n > math.MaxInt64/from:
		return 0, ErrRange
	case n*from%to != 0:
		return 0, fmt.Errorf("it must be a whole number of %s", unit)
	}
	return n * from / to, nil
}

// parseSettingNumber accepts the notations of YAML for a whole number, unless people read them in two ways.
func parseSettingNumber(word string) (int64, error) {
	if groupedNumber.MatchString(word) {
		return 0, errors.New("write a whole number without separators, such as 5000")
	}
	n, err := strconv.ParseInt(word, 0, 64)
	f, errFloat := strconv.ParseFloat(strings.ReplaceAll(word, "_", ""), 64)
	switch {
	case err == nil && errFloat == nil && float64(n) != f:
		return 0, fmt.Errorf("with a leading zero it can mean %d or %.0f: write one of them", n, f)
	case err == nil:
		return n, nil
	case errFloat != nil || f != math.Trunc(f):
		return 0, errors.New("it must be a whole number")
	case math.Abs(f) >= 1<<53: // beyond it a float is not exact
		return 0, ErrRange
	}
	return int64(f), nil
}
