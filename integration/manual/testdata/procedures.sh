# The procedures of the manual, for TestProcedures. The configurations c1 to c$published must exist, and those up to
# c$promised must survive the loss of all disks.
published=0 promised=0 token=

first_day() { production && token=$(rollcall token add shop --role writer) && publish && keys_changed; }

# The waits name themselves, so that the output of a step that hangs shows where it is.
log_in() { echo 'waiting for a login' && await rollcall login admin --password-file production/password; }

publish() { published=$((published + 1)) && rollcall appconfig set "c$published" <<<"content $published"; }

# keys_changed [INDEX]: waits until the newest backup of n1 has the present data, as promised after a restore or a change
# of keys. A restore into this cluster keeps the keys and lists no difference in them, so INDEX is one before their change.
keys_changed() { echo 'waiting for a backup' && await backup_is_current "${1:-0}" && promised=$published; }

backup_is_current() {
  fetch_backup && rollcall snapshot restore newest.snapshot --dry-run -o json |
    jq -e --argjson before "$1" '.index > $before and (.differences | length == 0)'
}

log_index() { rollcall snapshot save - | rollcall snapshot inspect - -o json | jq -e .index; }

fetch_backup() { ssh -n n1 'cd /var/backups/rollcall && cat "$(ls -t | head -1)"' >newest.snapshot; }

change_setting() {
  sed -i '/^check-rate:/d' production/rollcall.yaml && echo "check-rate: 10$published" >>production/rollcall.yaml &&
    production/install.sh --apply n1 n2 n3 && prints "check-rate=10$published" ssh -n n3 journalctl -u rollcall
}

trust() { rollcall ca >new.pem && mv new.pem production/ca.pem; }

rotate_ca() {
  local before
  rollcall ca rotate && trust && rollcall ca rotate --switch --yes && before=$(log_index) &&
    rollcall ca rotate --drop --yes && trust && log_in && keys_changed "$before"
}

distribute() { cat "$@" >production/secret && production/install.sh n1 n2 n3; }

rotate_secret() {
  cp production/secret old && rollcall secret new >new && distribute old new && distribute new old &&
    await sh -c 'rollcall snapshot save - | rollcall snapshot inspect - --secret-file new' && distribute new && keys_changed
}

rotate_keys() { rollcall appconfig rotate-key --yes && rollcall auth rotate --yes && log_in && keys_changed; }

replace_node() { machine $((published % 2 + 2)) && production/install.sh "n$((published % 2 + 2))"; }

recover() {
  fetch_backup && machine 1 && machine 2 && machine 3 && production/install.sh --restore n1 n2 n3 &&
    ssh n1 sudo rollcall snapshot restore - --wait --yes <newest.snapshot && published=$promised && log_in && keys_changed
}

# check: reads all configurations at each node, and registers an instance, with the application's token and the present CA.
check() {
  local node n
  rollcall status --wait || return
  for node in n1 n2 n3; do
    for ((n = 1; n <= published; n++)); do
      curl -fsS --cacert production/ca.pem -H "Authorization: Bearer $token" \
        "https://$node:8848/nacos/v1/cs/configs?group=DEFAULT_GROUP&dataId=c$n" | grep -x "content $n" || return
    done
  done
  application shop -username shop -password "$token" -register 10.57.0.10:8080 && stop shop
}
