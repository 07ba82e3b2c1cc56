. "$REPOSITORY/integration/manual/testdata/migration.sh"

# nacos_with_client: starts the stand-in for Nacos, and connects a client to it.
nacos_with_client() { nacos && ROLLCALL_SERVER=127.0.0.2:8848 application reports -subscribe orders; }
