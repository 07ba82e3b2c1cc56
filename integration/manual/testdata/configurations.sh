# listening N: succeeds if N clients have the present content of shop.yaml.
listening() { [ "$(rollcall appconfig listeners shop.yaml | grep -cw current)" = "$1" ]; }
