# another_machine: continues with the cluster's CA, but without the context and the login.
another_machine() { cp production/ca.pem . && export XDG_CONFIG_HOME=$PWD/another-machine; }

# old_client: sends a request without credentials.
old_client() { curl -fsS --cacert ca.pem -A old-client 'https://n1:8848/nacos/v1/ns/service/list?pageNo=1&pageSize=10'; }
