# listening N [DATAID]: succeeds if N clients have the present content, by default of shop.yaml.
listening() { [ "$(rollcall appconfig listeners "${2:-shop.yaml}" | grep -cw current)" = "$1" ]; }

# with_editor COMMAND: gives the next rollcall a terminal, and a command as its editor.
with_editor() {
  export VISUAL=$1
  rollcall() {
    unset -f rollcall
    script -qec "rollcall ${*@Q}" /dev/null </dev/null
  }
}
