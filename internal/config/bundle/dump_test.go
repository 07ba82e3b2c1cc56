package bundle_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/config/bundle"
)

const insert = "INSERT INTO config_info (data_id, group_id, content) VALUES "

func readDump(text string) (*bundle.Bundle, error) {
	return bundle.Read(strings.NewReader(text), int64(len(text)), bundle.Options{})
}

// rowsOf returns NAMESPACE/GROUP/DATAID=CONTENT for each file of a dump.
func rowsOf(t *testing.T, text string) []string {
	t.Helper()
	b, err := readDump(text)
	require.NoError(t, err, text)
	require.True(t, b.Dump)
	out := contents(t, b)
	for n, f := range b.Files {
		out[n] = f.Namespace + "/" + out[n]
	}
	return out
}

// wholeDump is in the style of mysqldump. Its table has an unusual order of columns.
func wholeDump() string {
	return strings.ReplaceAll(`-- MySQL dump 10.13  Distrib 8.0.36
/*!40101 SET NAMES utf8mb4 */;
USE ~nacos~;
DROP TABLE IF EXISTS ~config_info~;
CREATE TABLE ~config_info~ (
  ~id~ bigint(20) NOT NULL COMMENT 'a, b); c', ~tenant_id~ varchar(128) DEFAULT '',
  ~data_id~ varchar(255), ~group_id~ varchar(128), ~content~ longtext, ~gmt_create~ datetime(3), ~price~ decimal(4,2),
  PRIMARY KEY (~id~), UNIQUE KEY ~uk~ (~data_id~,~group_id~,~tenant_id~)
) ENGINE=InnoDB;
LOCK TABLES ~config_info~ WRITE;
/*!40000 ALTER TABLE ~config_info~ DISABLE KEYS */;
INSERT INTO ~config_info~ VALUES (1,'','a','G','说明: 1\r\n',now(),-1.5), # it's a comment
(2,'dev','a','G','two
lines; -- /* kept',DATE_ADD('2020-01-01', INTERVAL 1 DAY),NULL);
UNLOCK TABLES;
INSERT INTO ~his_config_info~ VALUES (1,'old','\'); INSERT INTO config_info VALUES (');
INSERT INTO config_info_beta VALUES (1,'beta');
DELIMITER ;;
CREATE PROCEDURE p() BEGIN SELECT 1; DELETE FROM config_info; END ;;
DELIMITER ;
-- Dump completed
`, "~", "`")
}

func TestRead_Dump_InEveryEncoding(t *testing.T) {
	t.Parallel()
	windows := "\ufeff" + strings.ReplaceAll(wholeDump(), "\n", "\r\n")
	var wide []byte
	for _, r := range windows {
		wide = append(wide, byte(r), byte(r>>8))
	}
	for _, text := range []string{wholeDump(), windows, string(wide), wholeDump() + "INSERT INTO blobs VALUES ('\xff\x00');"} {
		require.Equal(t, []string{"public/G/a=说明: 1\r\n", "dev/G/a=two\nlines; -- /* kept"}, rowsOf(t, text))
	}
}

func TestRead_Dump_Literals(t *testing.T) {
	t.Parallel()
	for literal, want := range map[string]string{
		`'a long text\0\b\n\r\t\Z\\\'\"\%\_\x\说'`: "a long text\x00\b\n\r\t\x1a\\'\"\\%\\_x说",
		`'it''s "a"'`:                           `it's "a"`,
		`"a ""b"" 'c'"`:                         `a "b" 'c'`,
		`'a' /* and */ "b"`:                     "ab",
		`0xE8AFB4`:                              "说",
		`0xA61`:                                 "\na",
		`x'613A'`:                               "a:",
		`_binary 'a'`:                           "a",
		`_utf8mb4 X'61'`:                        "a",
		`N'a'`:                                  "a",
		`12`:                                    "12",
		`CONCAT('a', REPLACE('bcb', 'b', 'd'))`: "adcd",
	} {
		require.Equal(t, []string{"public/G/a=" + want}, rowsOf(t, insert+"('a','G',"+literal+"); SET NAMES utf8;"))
	}
}

func TestRead_Dump_Statements(t *testing.T) {
	t.Parallel()
	const first = "insert into db.config_info (id, data_id, group_id, content) value (1,'a','G','1'), (2,'b','G','2');\n"
	const columns = " config_info (data_id, group_id, content) VALUES ('a','G','3');"
	for then, want := range map[string]string{
		"REPLACE INTO" + columns:                                 "b=2 a=3",
		"INSERT IGNORE INTO" + columns:                           "a=1 b=2",
		"TRUNCATE TABLE config_info; INSERT" + columns:           "a=3",
		"DROP TABLE IF EXISTS x, config_info; INSERT" + columns:  "a=3",
		"DELETE FROM config_info WHERE id = 1; INSERT" + columns: "b=2 a=3",
		"GRANT INSERT, DELETE ON db.config_info TO u;":           "a=1 b=2",
		"UPDATE users SET a = a + 1 WHERE b LIKE 'c';":           "a=1 b=2",
		"UPDATE config_info SET content = '9';":                  "a=9 b=9",

		"UPDATE config_info SET content = REPLACE(`content`, '1', 'x'), md5 = MD5(content) WHERE id = 1 AND data_id = 'a';": "a=x b=2",
	} {
		require.Equal(t, want, strings.ReplaceAll(strings.Join(rowsOf(t, first+then), " "), "public/G/", ""), then)
	}
}

func TestRead_Dump_OnDuplicateKeyUpdate(t *testing.T) {
	t.Parallel()
	const upsert = "INSERT INTO config_info (data_id, group_id, content) VALUES ('a','G','1') ON DUPLICATE KEY UPDATE "
	for _, clause := range []string{
		"content = VALUES(content);", "`content`=values(`content`), md5 = MD5(VALUES(content)), gmt_modified = NOW();",
	} {
		require.Equal(t, []string{"public/G/a=1"}, rowsOf(t, upsert+clause), clause)
	}
	for _, clause := range []string{
		"id = id;", "content = 'other';", "content = VALUES(data_id);", "content = VALUES(content), type = 'yaml';",
	} {
		_, err := readDump(upsert + clause)
		require.ErrorContains(t, err, "ON DUPLICATE KEY UPDATE cannot be applied", clause)
	}
	_, err := readDump(upsert + "content = VALUES(content), type = 'yaml';")
	require.ErrorContains(t, err, "it must set type = VALUES(type)")
	_, err = readDump(upsert + "content = VALUES(content)")
	require.ErrorContains(t, err, "does not end with a semicolon")
	_, err = readDump(strings.Replace(upsert, " ON ", " AS new ON ", 1) + "content = new.content;")
	require.ErrorContains(t, err, "(AS name) cannot be applied")
}

func TestRead_Dump_WithoutSchema_HasTheColumnsOfNacos(t *testing.T) {
	t.Parallel()
	const row = "INSERT INTO config_info VALUES (1,'a',NULL,'1','0123',NULL,NULL,NULL,NULL,'shop','dev',NULL,'u','e','YML','s'"
	want := bundle.Attributes{Type: new("yaml"), App: new("shop"), Description: new(""), Use: new("u"), Effect: new("e"), Schema: new("s")}
	for end, key := range map[string]*string{");": nil, ",'k');": new("k")} {
		b, err := readDump(row + end)
		require.NoError(t, err)
		want.DataKey = key
		require.Equal(t, want, b.Files[0].Attributes)
		require.Equal(t, "c4ca4238a0b923820dcc509a6f75849b", b.Files[0].MD5)
		require.Empty(t, b.Warnings)
	}
}

func TestRead_Dump_TwoRowsOfOneConfiguration(t *testing.T) {
	t.Parallel()
	const head = "INSERT INTO config_info (tenant_id, data_id, group_id, content, gmt_modified) VALUES "
	b, err := readDump(head + `('','a','G','same',NULL), ('public','a','G','same',NULL),
		('','b','G','old','2022-01-01'), ('public','b','G','new','2022-01-01 00:00:00.5'),
		('public','c','G','new','2022-10-01'), ('','c','G','old','2022-9-1'),
		('public','d','G','old','2022-01-01T09:00:00'), ('','d','G','new','2022-01-01 10:00:00'),
		('','e',NULL,'old','2022-01-01'), ('public','e','','older','2022-01-01'), ('','e','DEFAULT_GROUP','new','2025-01-01');`)
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"G/a=same", "G/b=new", "G/c=new", "G/d=new", "DEFAULT_GROUP/e=new"}, contents(t, b))
	require.Len(t, b.Guesses, 5)

	for _, end := range []string{
		"'2022-01-01');", "NULL);", "NOW());", "'0000-00-00 00:00:00');",
		"'2021-01-01'); UPDATE config_info SET content = '3' WHERE tenant_id = '';",
	} {
		_, err := readDump(head + "('public','a','G','1','2022-01-01'), ('','a','G','2'," + end)
		require.ErrorIs(t, err, bundle.ErrDuplicate, end)
	}
}

func TestRead_Dump_OfSomeRows_IsNoReasonToPrune(t *testing.T) {
	t.Parallel()
	b, err := readDump("-- MySQL dump 10\n-- WHERE:  group_id='G'\n" + insert + "('a','G','1');\n-- Dump completed\n")
	require.NoError(t, err)
	require.ErrorContains(t, b.CheckPrune([]bundle.Name{{Group: "H", DataID: "b"}}), "--where")
}

func TestRead_Dump_Faults(t *testing.T) {
	t.Parallel()
	const good = insert + "('a','G','secret');\n"
	doubling := strings.Repeat("UPDATE config_info SET content = CONCAT(content, content);", 40)
	for text, want := range map[string]string{
		"SELECT 1;\r-- a\r":                 "CR only",
		"a: secret":                         "not a MySQL dump",
		"\x1f\x8b\x08":                      "gzip",
		"CREATE TABLE config_info (a int);": "without rows",
		good + good:                         "line 2: the row has the same data id, group and namespace as that in line 1",
		good + doubling:                     "line 2: the functions of the dump compute too much",
		good + insert + "('b','secret');":   "line 2: the row has 2 values for 3 columns",
		good + insert + "(NULL,'G','1');":   "line 2: the row has no data_id",
		good + insert + "('b','G',@x);":     "line 2: only a database can compute the value of content",
		good + insert + "('b','G','a'+1);":  "line 2: only a database can compute the value of content",
		good + insert + "('b','G',X'6');":   "line 2: a hexadecimal literal",
		good + insert + "('b','G','\xc4');": "public/G/b (line 2) is not UTF-8",
		good + insert + "('b','G','1')":     "line 2: the statement that begins here does not end",
		good + insert + "('b','G','\n1":     "line 2: the dump ends within the quoted text",
		good + "/* a":                       "line 2: the dump ends within the comment",
		"BEGIN;\n" + good:                   "line 1: the dump ends within the transaction",
		"Warning: a password\n" + good:      "line 1: this is not valid SQL",
		"USE a;" + good + "USE b;" + good:   `line 2: the databases "a" and "b"`,

		"SET sql_mode='NO_BACKSLASH_ESCAPES';" + good:               "line 1: the mode",
		"SET standard_conforming_strings = on;" + good:              "a sign of PostgreSQL",
		"SET NAMES gbk;" + good:                                     "line 1: the dump has the character set gbk",
		"/*!40101 SET NAMES 'latin1' */;" + good:                    "line 1: the dump has the character set latin1",
		"SET NAMES utf8\n" + good:                                   "line 2: config_info is changed within another statement",
		"LOCK TABLES config_info WRITE\n" + good:                    "line 2: config_info is changed within another statement",
		"INSERT INTO users VALUES ('a')\n" + good:                   "line 2: config_info is changed within another statement",
		"CREATE TABLE config_info (a int)\n" + good:                 "line 2: config_info is changed within another statement",
		good + "/*!40000 REPLACE INTO config_info VALUES (1) */;":   "line 2: config_info is changed within another statement",
		good + "DELETE c FROM config_info c;":                       "line 2: config_info is changed within another statement",
		good + "DROP DATABASE nacos;":                               "line 2: this is not valid SQL, or not a form",
		"SET CHARACTER SET gbk;" + good:                             "line 1: the dump has the character set gbk",
		good + "/*!50000 TRUNCATE config_info */;":                  "line 2: config_info is changed within another statement",
		good + "SELECT 1 TRUNCATE config_info;":                     "line 2: config_info is changed within another statement",
		`INSERT INTO "public"."config_info" VALUES (1);`:            "not for MySQL",
		good + "INSERT INTO config_info SELECT * FROM other;":       "line 2: this is not valid SQL, or not a form",
		good + "DELETE FROM config_info WHERE data_id='a' OR id=2;": "line 2: this is not valid SQL, or not a form",
		good + "DELETE FROM config_info WHERE id = 1;":              "line 2: only a database can tell",
		good + "DELETE FROM config_info WHERE data_id = 'A';":       "line 2: only a database can tell",
	} {
		_, err := readDump(text)
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "secret")
	}
}

func TestRead_Dump_TruncatedAnywhere_IsAnError(t *testing.T) {
	t.Parallel()
	for n := range len(wholeDump()) - 1 {
		_, err := readDump(wholeDump()[:n])
		require.Error(t, err, n)
	}
	bare := insert + `('a','G','it''s\n'), ('b','G',0x61);`
	for n := range len(bare) {
		_, err := readDump(bare[:n])
		require.Error(t, err, n)
	}
}

func TestRead_DumpAmongFiles_IsNotPublished(t *testing.T) {
	t.Parallel()
	dump := insert + "('a','G','1');"
	large := dump + strings.Repeat("\n", bundle.MaxFileSize)
	files := []string{"G/a", dump, "G/seed.sql", dump, "G/large.sql", large, "G/b.yaml", "sql: |\n  " + dump, ".metadata.yml", itemA}
	for _, b := range inBothForms(t, bundle.Options{}, files...) {
		require.ElementsMatch(t, []string{"G/a=" + dump, "G/b.yaml=sql: |\n  " + dump, "?G/seed.sql", "?G/large.sql"}, contents(t, b))
	}
}

func FuzzRead_Dump(f *testing.F) {
	f.Add(wholeDump())
	f.Add(insert + "('a','G',x'61'); UPDATE config_info SET content = REPLACE(content, 'a', 'b') WHERE data_id = 'a';")
	f.Fuzz(func(t *testing.T, text string) {
		if b, err := readDump(text); err == nil {
			require.NotEmpty(t, contents(t, b))
		}
	})
}
