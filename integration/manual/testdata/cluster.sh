. "$REPOSITORY/integration/manual/testdata/terminals.sh"
