# nacos_with_client: starts a node that stands in for Nacos at all addresses, and connects a client to it.
nacos_with_client() {
  printf blue-kettle-73 >password
  node --auth observe-clients && rollcall user add nacos --role admin --password-file password &&
    application reports -subscribe orders
}
