package settings

import (
	"errors"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/setting"
)

func loadWith(t *testing.T, variables input.Variables, args ...string) (blamesFlag bool, err error) {
	t.Helper()
	flags := pflag.NewFlagSet("test", pflag.ContinueOnError)
	AddFlags(flags)
	if flags.Parse(args) != nil {
		return false, nil //nolint:nilerr // the value never reaches the rules
	}
	_, _, err = Load("", flags, variables)
	_, blamesFlag = errors.AsType[FlagError](err)
	return blamesFlag, err
}

func TestLoad_InvalidValueOfAnySetting_BlamesItsSource(t *testing.T) {
	var names []string
	for _, s := range All() {
		names = append(names, s.flag())
	}
	refused := 0
	for _, s := range All() {
		for _, value := range []string{"-1", "0", "-1s", "1ns", "65535", "true", "a b:/", "0.0.0.0", "require", ":8848"} {
			blamesFlag, err := loadWith(t, nil, "--"+s.flag()+"="+value)
			if err == nil {
				continue
			}
			refused++
			require.True(t, blamesFlag, "%s=%s: %v", s.Key, value, err)
			require.Subset(t, names, setting.Names(errors.Unwrap(err)))
			blamesFlag, _ = loadWith(t, input.Variables{s.Env(): value})
			require.False(t, blamesFlag, "%s=%s", s.Env(), value)
		}
	}
	require.Greater(t, refused, len(names))
}

func TestLoad_BlamesAFlag_OnlyIfItTakesPart(t *testing.T) {
	for _, c := range []struct {
		variable, flag string
		want           bool
	}{
		{"ROLLCALL_BIND=nowhere", "--port=9000", false},
		{"ROLLCALL_GRPC_PORT=70000", "--port=9000", false},
		{"ROLLCALL_GRPC_PORT=9000", "--port=9000", true},
		{"ROLLCALL_TLS=off", "--tls-client-ca=ca.pem", true},
		{"ROLLCALL_BIND=nowhere", "--push-cpu=0", true},
	} {
		name, value, _ := strings.Cut(c.variable, "=")
		blamesFlag, err := loadWith(t, input.Variables{name: value}, c.flag)
		require.Error(t, err, c)
		require.Equal(t, c.want, blamesFlag, c)
	}
}
