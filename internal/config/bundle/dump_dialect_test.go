package bundle_test

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/config/bundle"
)

// The files are the output of sqlite3, pg_dump and mariadb-dump for the same row.
func TestRead_RealExports_AreExactOrRefused(t *testing.T) {
	t.Parallel()
	files, err := os.ReadDir("testdata")
	require.NoError(t, err)
	for _, f := range files {
		if f.IsDir() { // of the fuzzer
			continue
		}
		raw, err := os.ReadFile("testdata/" + f.Name())
		require.NoError(t, err)
		if strings.HasPrefix(f.Name(), "mariadb") {
			require.Equal(t, []string{`public/G/a.yaml=id: ^\d{4}$ # it's C:\new`}, rowsOf(t, string(raw)))
			continue
		}
		_, err = readDump(string(raw))
		require.ErrorContains(t, err, "appconfig import", f.Name())
	}
}

func withChecksum(literal, content string) string {
	return "INSERT INTO `config_info` (data_id, content, md5) VALUES ('a','" + literal + "','" +
		bundle.Checksum([]byte(content)) + "');"
}

func TestRead_OtherDialects_AreRefused(t *testing.T) {
	t.Parallel()
	const row, good = " (data_id, content) VALUES ('a','1');", insert + "('a','G','1');"
	for text, want := range map[string]string{
		"INSERT INTO public.config_info" + row:   "PostgreSQL",
		"CREATE TABLE t (nid bigserial);" + good: "PostgreSQL",
		insert + "('a','G','1'::text);":          "PostgreSQL",
		good + "COMMENT ON TABLE t IS 'a';":      "another database",
		"INSERT INTO NACOS.CONFIG_INFO" + row:    "Oracle or DM",
		"SET DEFINE OFF;" + good:                 "Oracle or DM",
		"CREATE TABLE t (a VARCHAR2(1));" + good: "Oracle or DM",
		"INSERT [dbo].[config_info]" + row:       "SQL Server",
		good + "\nGO\n":                          "SQL Server",
		`INSERT INTO config_info ("type");`:      "double quotes",
		insert + `('a','G','\d');`:               "has backslashes",
		insert + `('a','G',CONCAT('\n','\d'));`:  "has backslashes",
		insert + `('a','G',N'C:\new');`:          "has backslashes",
		insert + "('a','G','a: 1\nb: C:\\new');": "has backslashes",
		insert + `('a','G','C:\');`:              "quoted text",
		withChecksum(`it''s \n`, `it's \n`):      "not escapes",

		"SET NAMES 'UTF8';" + insert + `('a','G','\d');`:         "has backslashes",
		"CREATE TABLE `t` (a int);" + insert + `('a','G','\d');`: "has backslashes",
	} {
		_, err := readDump(text)
		require.ErrorContains(t, err, want, text)
		require.ErrorContains(t, err, "appconfig import")
	}
	for _, harmless := range []string{
		"-- COMMENT ON public.t\n", "SELECT 'public.t::x[1]';", "CREATE TABLE t (number int, `clob` int, go int);",
		"CREATE TABLE t (a int) COMMENT 'x'; SELECT 1 FROM a JOIN comment ON 1;", "DO SETVAL(`s`, 1, 0);",
	} {
		require.Len(t, rowsOf(t, harmless+good), 1)
	}
}

func TestRead_Dump_WarnsOnlyOfLikelyDamage(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{
		withChecksum("host: b", "host: a"): 0,
		withChecksum("??\r\n", "??\r\n"):   0,
		withChecksum("??", "说明"):           1,
		withChecksum("cafÃ©", "café"):      1,
		withChecksum(`\d`, "edited"):       1,
		insert + `('a','G','C:\new');`:     1,
	} {
		b, err := readDump(text)
		require.NoError(t, err)
		require.Len(t, b.Warnings, want, text)
	}
}
