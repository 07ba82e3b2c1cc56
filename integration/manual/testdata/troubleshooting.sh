# crash_loop_after_a_publication: gives payments two instances and a caller. After a publication, one instance is killed
# and returns three times.
crash_loop_after_a_publication() {
  rollcall appconfig set payments.yaml <<<'pool: 5' &&
    application shop -subscribe payments &&
    application steady -app payments -register 10.57.0.10:8080 -config payments.yaml &&
    application payments -register 10.57.0.10:8081 -config payments.yaml &&
    rollcall appconfig set payments.yaml --wait <<<'pool: 0' || return
  for _ in 1 2 3; do
    stop payments KILL
    while prints 8081 rollcall instance list payments; do sleep 0.05; done
    application payments -register 10.57.0.10:8081 -config payments.yaml || return
  done
}

# stop_payments: ends the applications of crash_loop_after_a_publication.
stop_payments() { stop shop && stop steady && stop payments; }

# crashed_instance: kills an application that has registered an instance.
crashed_instance() { application orders -register 10.57.0.28:8080 && stop orders KILL; }

# short_life: registers, changes and deregisters an instance.
short_life() {
  rollcall instance register cart 10.57.0.24:8080 &&
    rollcall instance set cart 10.57.0.24:8080 --weight 5 &&
    rollcall instance deregister cart 10.57.0.24:8080
}
