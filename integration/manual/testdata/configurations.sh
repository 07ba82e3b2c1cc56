# listening N [DATAID]: succeeds if N clients have the present content, by default of shop.yaml.
listening() { [ "$(rollcall appconfig listeners "${2:-shop.yaml}" | grep -cw current)" = "$1" ]; }
