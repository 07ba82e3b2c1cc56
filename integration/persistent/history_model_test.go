package persistent

import (
	"math"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

// act is one operation on a configuration, or on a service that has at most one persistent instance.
// The content or the metadata of the instance holds a value; 0 means that there is none.
type act struct {
	subject   string
	config    bool
	read      bool
	local     bool // a read without consistent=true, of which only "does not exist" is certain
	value     int  // to be written
	condition writeCondition
	expected  int // by the condition
}

// writeCondition is the kind of a conditional write to a configuration.
type writeCondition string

const (
	ifNumber   writeCondition = "ifNumber" // the live version has this number; 0: there is none
	ifChecksum writeCondition = "casMd5"   // the content has this value or, as in Nacos, there is none
)

// actResult is the answer to an act.
type actResult struct {
	value    int  // that was read
	number   int  // of the version that was written; 0: the answer has none
	conflict bool // the condition was not met
	missing  bool // there was no configuration to remove
	unknown  bool // the write may take effect at any time, or never
}

func (r actResult) kind() string {
	switch {
	case r.conflict:
		return "conflict"
	case r.missing:
		return "missing"
	case r.unknown:
		return "unknown"
	}
	return "done"
}

// cell is the state of a subject.
type cell struct {
	value  int
	number int // of the last change of a configuration, which may be its removal
}

func (c cell) live() int {
	if c.value == 0 {
		return 0
	}
	return c.number
}

// step returns the state after an act, and whether the act can have that result in this state.
func (c cell) step(a act, got actResult) (next cell, possible bool) {
	switch {
	case a.read:
		return c, got.value == c.value
	case !a.config:
		return cell{value: a.value}, true
	case a.condition == ifNumber && a.expected != c.live(), a.condition == ifChecksum && c.value != 0 && a.expected != c.value:
		return c, got.conflict || got.unknown
	case a.value == 0 && c.value == 0:
		return c, got.missing || got.unknown
	}
	next = cell{a.value, c.number + 1}
	return next, !got.conflict && !got.missing && (got.number == 0 || got.number == next.number)
}

// cellModel is the model of one subject.
func cellModel() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return cell{} },
		Step: func(state, input, output any) (bool, any) {
			next, possible := state.(cell).step(input.(act), output.(actResult))
			return possible, next
		},
	}
}

func TestHistory_ModelFindsWrongResults(t *testing.T) {
	t.Parallel()
	type call struct {
		act
		actResult
	}
	read := func(value int) call { return call{act{config: true, read: true}, actResult{value: value}} }
	write := func(value int, condition writeCondition, expected int, got actResult) call {
		return call{act{config: true, value: value, condition: condition, expected: expected}, got}
	}
	first, conflict, unknown := write(7, ifNumber, 0, actResult{number: 1}), actResult{conflict: true}, actResult{unknown: true}
	second, removal := write(8, ifNumber, 1, actResult{number: 2}), write(0, "", 0, actResult{number: 2})
	for name, test := range map[string]struct {
		calls []call // one after the other
		legal bool
	}{
		"one of two writers wins":      {[]call{first, second, write(9, ifNumber, 1, conflict), read(8)}, true},
		"creation after a removal":     {[]call{first, removal, read(0), write(8, ifNumber, 0, actResult{number: 3})}, true},
		"unknown write comes late":     {[]call{first, write(8, ifChecksum, 7, unknown), read(7), read(8)}, true},
		"both writers win":             {[]call{first, second, write(9, ifNumber, 1, actResult{number: 3})}, false},
		"outdated checksum wins":       {[]call{first, second, write(9, ifChecksum, 7, actResult{})}, false},
		"conflict without a cause":     {[]call{first, write(8, ifNumber, 1, conflict)}, false},
		"refused write is read":        {[]call{first, write(8, ifNumber, 5, conflict), read(8)}, false},
		"unknown write ignores a rule": {[]call{first, write(8, ifNumber, 5, unknown), read(8)}, false},
		"stale read":                   {[]call{first, second, read(7)}, false},
		"removed content returns":      {[]call{first, removal, read(7)}, false},
		"removal finds nothing":        {[]call{first, write(0, "", 0, actResult{missing: true})}, false},
		"number is used twice":         {[]call{first, write(8, "", 0, actResult{number: 1})}, false},
		"instance is lost":             {[]call{{act: act{value: 7}}, {act: act{read: true}}}, false},
	} {
		var operations []porcupine.Operation
		for n, c := range test.calls {
			o := porcupine.Operation{Input: c.act, Output: c.actResult, Call: int64(2 * n), Return: int64(2*n + 1)}
			if c.unknown {
				o.Return = math.MaxInt64
			}
			operations = append(operations, o)
		}
		require.Equal(t, test.legal, porcupine.CheckOperations(cellModel(), operations), "%s:\n%s", name, describeHistory(operations))
	}
}
