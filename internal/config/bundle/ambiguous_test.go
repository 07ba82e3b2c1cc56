package bundle_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/config/bundle"
)

func TestRead_Patch_IsNotTheWholeState(t *testing.T) {
	t.Parallel()
	const good = insert + "('a','G','1');\n"
	other := []bundle.Name{{Group: "G", DataID: "b"}}
	for _, edit := range []string{"UPDATE config_info SET content = '2'", "DELETE FROM config_info"} {
		edit += " WHERE data_id = 'b';"
		for _, text := range []string{good + edit, edit} {
			_, err := readDump(text)
			require.ErrorContains(t, err, "the file is a patch")
		}
		b, err := readDump("TRUNCATE config_info;" + good + edit)
		require.NoError(t, err)
		require.NoError(t, b.CheckPrune(other))
	}
	b, err := readDump("DELETE FROM config_info WHERE data_id = 'a';" + good)
	require.NoError(t, err)
	require.ErrorContains(t, b.CheckPrune(other), "line 1 patches")
}

func TestRead_TwoMeanings_AreRefused(t *testing.T) {
	t.Parallel()
	for want, source := range map[string]string{
		`column "content" twice`: "INSERT INTO config_info (data_id, content, content) VALUES ('a','1','2');",
		"changed within":         "DELIMITER //\n" + insert + "('a','G','1')//\nDELIMITER ;\n",
		"metadata in both":       string(zipOf(t, "G/a", "1", ".metadata.yml", itemA, ".metadata.yaml", itemA)),
		"a second value":         string(zipOf(t, "G/a", "1", ".meta.yml", "G.a.app=x\nG.a.app=y")),
	} {
		_, err := readDump(source)
		require.ErrorContains(t, err, want)
	}
}

func TestCheckPrune_EmptyDirectory_KeepsItsGroup(t *testing.T) {
	t.Parallel()
	bare, err := readZip(zipOf(t, "x/G/a", "1", "x/SHOP/", "", "x/.metadata.yml", itemA), bundle.Options{})
	require.NoError(t, err)
	sources := []*bundle.Bundle{bare}
	sources = append(sources, inBothForms(t, bundle.Options{}, "G/a", "1", "H/a", "1", "SHOP/.git", "x")...)
	for _, b := range sources {
		require.ErrorContains(t, b.CheckPrune([]bundle.Name{{Group: "SHOP", DataID: "b"}}), "directory is empty")
		require.NoError(t, b.CheckPrune([]bundle.Name{{Group: "G", DataID: "b"}, {Group: "GONE", DataID: "b"}}))
	}
}
