package main

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// parse is [kind.parse] with the words and the unit of a setting.
func (s setting) parse(text string) (any, error) {
	word := strings.ToLower(strings.TrimSpace(text))
	switch k, words := s.kind(), strings.Fields(s.tag.Get("words")); {
	case k == kindDuration && slices.Contains(words, "never"):
		return parseSettingAge(word)
	case k == kindInt:
		n, err := parseSettingSize(word, s.tag.Get("unit"))
		if err == nil && reflect.ValueOf(s.def).OverflowInt(n) {
			err = errSettingRange
		}
		return n, err
	case slices.Contains(words, word):
		return word, nil
	case k == kindWord:
		return kindText.parse(text) // server.Config.Validate quotes a wrong word as it was written
	default:
		return k.parse(text)
	}
}

func parseSettingBool(word string) (bool, error) {
	switch word {
	case "true", "t", "yes", "y", "on", "1":
		return true, nil
	case "false", "f", "no", "n", "off", "0":
		return false, nil
	}
	return false, errors.New("it must be true or false; yes, no, on, off, 1 and 0 also work")
}

var (
	blankAtUnit     = regexp.MustCompile(`(\d) +([a-zµ])|([a-z]) +(\d)`)
	daysOrWeeks     = regexp.MustCompile(`[\d.]+[dw]`)
	plainNumber     = regexp.MustCompile(`^[-+]?\d+(\.\d+)?$`)
	groupedNumber   = regexp.MustCompile(`^[-+]?[1-9]\d{0,2}([.,' \x{a0}\x{202f}]\d{3})+$`)
	sizeWithUnit    = regexp.MustCompile(`^([\d.,_]+) *(?:([kmg])(?:i?b|i)?|b)$`)
	errSettingRange = errors.New("the number is too large")
)

// isNanoseconds reports whether a plain number is a duration as programs in Go write it. One below 100ms is more
// likely meant as seconds or milliseconds. So is 2592000000, which is 30 days in milliseconds, and hardly 2.592s.
func isNanoseconds(n int64) bool {
	d := time.Duration(n)
	wholeDaysInMs := n%(24*time.Hour).Milliseconds() == 0
	return d >= 100*time.Millisecond && d%time.Millisecond == 0 && (d%time.Second == 0 || !wholeDaysInMs)
}

// parseSettingAge also accepts never, which is the longest duration.
func parseSettingAge(word string) (time.Duration, error) {
	if word == "never" {
		return math.MaxInt64, nil
	}
	d, err := parseSettingDuration(word)
	switch {
	case err != nil:
		return 0, fmt.Errorf("%w; never also works", err)
	case plainNumber.MatchString(word) && d > 0 && d < time.Hour: // a misread unit would delete history
		return 0, errors.New("a duration needs its unit, such as 30d or 12h; never also works")
	}
	return d, nil
}

func parseSettingDuration(word string) (time.Duration, error) {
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
	case plainNumber.MatchString(word):
		return 0, fmt.Errorf("a duration needs its unit, such as %ss or %[1]sms", word)
	}
	return 0, errors.New("it must be a duration with the unit ms, s, m, h, d or w, such as 500ms, 1.5s or 1h30m")
}

// parseSettingSize returns a number of units, which are B, KB, MB or GB. The text may name another one
// of them. Without a unit the setting is a plain number.
func parseSettingSize(word, unit string) (int64, error) {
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
		return 0, errSettingRange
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
		return 0, errSettingRange
	}
	return int64(f), nil
}
