# package: creates a file in place of the package.
package() { : >rollcall_0_amd64.deb; }

# scrape: succeeds if the token of Prometheus reads from n2 that the cluster has a leader.
scrape() {
  prints 'rollcall_raft_has_leader 1' curl -fsS --cacert production/ca.pem \
    -H "Authorization: Bearer $(<production/prometheus-token)" https://n2:8848/metrics
}
