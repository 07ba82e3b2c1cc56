# start_orders: starts an application that listens to orders.yaml in prod.
start_orders() {
  rollcall role allow orders r 'prod:*:config/*'
  application orders -namespace prod -config orders.yaml \
    -username orders -password "$(rollcall token add orders --role orders)"
  await prints current rollcall appconfig listeners orders.yaml -n prod
}

# crash_orders_in_rollout: kills that application when it has got the next rollout.
crash_orders_in_rollout() {
  {
    await has_rollout
    kill -KILL "$(<orders.pid)"
  } &
}

has_rollout() { rollcall appconfig listeners orders.yaml -n prod | grep -w current | grep -w beta; }

# nacos_export: writes a zip without the records of a Rollcall export.
nacos_export() {
  rollcall appconfig set app.yaml <<<'greeting: hello'
  curl -fsS -H "Authorization: Bearer $(rollcall token add export --role reader)" -o nacos_config_export.zip \
    '127.0.0.1:8848/nacos/v1/cs/configs?exportV2=true'
}

# nacos_dump: writes nacos.sql with one configuration of the namespace dev.
nacos_dump() {
  cat >nacos.sql <<'EOF'
INSERT INTO `config_info` (data_id, group_id, tenant_id, content) VALUES
('app.yaml', 'DEFAULT_GROUP', 'dev', 'greeting: hi\n');
EOF
}

# environments: creates dev and prod with orders.yaml, and a file with the secrets of each.
environments() {
  local n
  for n in dev prod; do
    rollcall namespace add $n || return
    printf 'db:\n  password: s3cret-of-%s\n' $n >~/$n-secrets.yaml
    printf 'pool: 10\npassword: ${db.password}\n' | rollcall appconfig set orders.yaml -n $n || return
  done
}

# urgent_edit: changes orders.yaml in prod without the pipeline.
urgent_edit() { rollcall appconfig get orders.yaml -n prod | sed 's/20/5/' | rollcall appconfig set orders.yaml -n prod --note urgent; }
