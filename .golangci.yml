# One configuration for all modules: `make lint` runs it over the root module, integration
# and the bundler of the console. Paths below are relative to this file.
version: "2"

run:
  relative-path-mode: cfg

linters:
  default: standard # errcheck, govet, ineffassign, staticcheck, unused
  enable:
    - bodyclose
    - depguard
    - errorlint
    - exhaustive
    - forbidigo
    - gochecknoglobals
    - gochecknoinits
    - godot
    - misspell
    - modernize
    - nilerr
    - noctx
    - nolintlint
    - revive
    - sloglint
    - testifylint
    - thelper
    - unparam
    - usetesting

  settings:
    modernize:
      disable: [embedlit] # the name of an embedded type tells the reader what its fields describe
    # The import picture: imports only point down. A package ending in $ is exact,
    # any other is a prefix.
    depguard:
      rules:
        naming:
          list-mode: strict
          files: ["${config-path}/naming/*.go", "!$test"]
          allow: [$gostd]
        naming-tests:
          files: ["${config-path}/naming/*_test.go"]
          deny:
            - {pkg: rollcall/consistency, desc: imports only point down}
            - {pkg: rollcall/distro, desc: imports only point down}
            - {pkg: rollcall/raftstore, desc: imports only point down}
            - {pkg: rollcall/push, desc: imports only point down}
            - {pkg: rollcall/server, desc: imports only point down}
            - {pkg: rollcall/client, desc: imports only point down}
            - {pkg: rollcall/cmd, desc: imports only point down}
        consistency:
          files: ["${config-path}/consistency/**.go"]
          deny:
            - {pkg: rollcall/distro, desc: imports only point down}
            - {pkg: rollcall/raftstore, desc: imports only point down}
            - {pkg: rollcall/push, desc: imports only point down}
            - {pkg: rollcall/server, desc: imports only point down}
            - {pkg: rollcall/client, desc: imports only point down}
            - {pkg: rollcall/cmd, desc: imports only point down}
        distro:
          files: ["${config-path}/distro/**.go"]
          deny:
            - {pkg: rollcall/raftstore, desc: the stores and push never import each other}
            - {pkg: rollcall/push, desc: the stores and push never import each other}
            - {pkg: rollcall/server, desc: imports only point down}
            - {pkg: rollcall/client, desc: imports only point down}
            - {pkg: rollcall/cmd, desc: imports only point down}
        raftstore:
          files: ["${config-path}/raftstore/**.go"]
          deny:
            - {pkg: rollcall/distro, desc: the stores and push never import each other}
            - {pkg: rollcall/push, desc: the stores and push never import each other}
            - {pkg: rollcall/server, desc: imports only point down}
            - {pkg: rollcall/client, desc: imports only point down}
            - {pkg: rollcall/cmd, desc: imports only point down}
        push:
          files: ["${config-path}/push/**.go"]
          deny:
            - {pkg: rollcall/consistency, desc: push knows naming only}
            - {pkg: rollcall/distro, desc: the stores and push never import each other}
            - {pkg: rollcall/raftstore, desc: the stores and push never import each other}
            - {pkg: rollcall/server, desc: imports only point down}
            - {pkg: rollcall/client, desc: imports only point down}
            - {pkg: rollcall/cmd, desc: imports only point down}
        shared:
          # Like clienttest, the recorded Nacos of the tests is a server.
          files: ["${config-path}/internal/**.go", "!**/nacostest/*.go", "!$test"]
          deny:
            - {pkg: rollcall/server, desc: imports only point down}
            - {pkg: rollcall/client, desc: imports only point down}
            - {pkg: rollcall/cmd, desc: imports only point down}
        core:
          files: ["${config-path}/{consistency,distro,raftstore,push}/**.go", "${config-path}/internal/problem/*.go", "!$test"]
          deny:
            - {pkg: rollcall/api, desc: the core does not depend on the JSON types}
            - {pkg: rollcall/internal/problem/, desc: the core does not depend on the JSON types}
        api:
          list-mode: strict
          files: ["${config-path}/api/*.go", "!$test"]
          allow: [$gostd, rollcall/naming$]
        client:
          list-mode: lax
          files: ["${config-path}/client/**.go", "!${config-path}/client/clienttest/**.go", "!$test"]
          allow: [rollcall/api$, rollcall/client/internal/, rollcall/internal/, rollcall/naming$]
          deny:
            - {pkg: rollcall/, desc: "the client knows api, naming and Nacos's formats only"}
        # Every application links these packages.
        sdk:
          files:
            - "${config-path}/client/*.go"
            - "${config-path}/internal/{admin,protocol/httpcall,protocol/namingform}/*.go"
            - "!$test"
          deny:
            - {pkg: rollcall/internal/problem, desc: applications do not link the catalog of problems}
            - {pkg: rollcall/internal/protocol/copies, desc: it imports the catalog of problems}
        # The one room under client that has a node in it, for users' tests.
        clienttest:
          files: ["${config-path}/client/clienttest/**.go"]
          deny:
            - {pkg: rollcall/client$, desc: the tests of client use it}
            - {pkg: rollcall/consistency, desc: a node is run through package server}
            - {pkg: rollcall/push, desc: a node is run through package server}
            - {pkg: rollcall/cmd, desc: imports only point down}
        yaml:
          files: [$all]
          deny:
            - {pkg: go.yaml.in/yaml/v3, desc: "use version 4, whose errors have the columns for the syntax check"}
        # Requests reach the stores through consistency.Router. Tests may run the ephemeral
        # store of a standalone node.
        stores:
          files:
            - $all
            - "!$test"
            - "!${config-path}/server/*.go"
            - "!${config-path}/server/internal/cluster/{peers,backup}/*.go"
            - "!${config-path}/distro/**.go"
            - "!${config-path}/raftstore/**.go"
            # The bare limit of persistent writes is the library without the store.
            - "!${config-path}/cmd/rollcall/internal/bench/limit.go"
          deny:
            - {pkg: rollcall/distro, desc: only server, peers and backup use the stores directly}
            - {pkg: rollcall/raftstore, desc: only server, peers and backup use the stores directly}
        # Below package server there are two layers: the front ends, and everything that they call.
        front-ends:
          files:
            - "${config-path}/server/internal/frontend/**.go"
          deny:
            - {pkg: rollcall/server$, desc: imports only point down}
            - {pkg: rollcall/server/internal/frontend/httpapi, desc: the front ends share only web and nacos}
            - {pkg: rollcall/server/internal/frontend/grpcapi, desc: the front ends share only web and nacos}
            - {pkg: rollcall/server/internal/frontend/adminapi, desc: the front ends share only web and nacos}
            - {pkg: rollcall/server/internal/frontend/console, desc: the front ends share only web and nacos}
            - {pkg: rollcall/server/internal/frontend/dnsapi, desc: the front ends share only web and nacos}
            - {pkg: rollcall/server/internal/cluster/peers, desc: call other nodes through this package's own interface}
            - {pkg: rollcall/client, desc: imports only point down}
            - {pkg: rollcall/cmd, desc: imports only point down}
        use-cases:
          files:
            - "${config-path}/server/**.go"
            - "!${config-path}/server/*.go"
            - "!${config-path}/server/internal/frontend/**.go"
            - "!${config-path}/server/internal/cluster/backup/data.go"
            - "!${config-path}/server/internal/cluster/backup/file.go"
          deny:
            - {pkg: rollcall/server$, desc: imports only point down}
            - {pkg: rollcall/server/internal/frontend, desc: a use case knows no front end}
            - {pkg: rollcall/server/internal/cluster/peers$, desc: call other nodes through fanout or this package's own interface}
            - {pkg: rollcall/client, desc: imports only point down}
            - {pkg: rollcall/cmd, desc: imports only point down}
        protocols:
          files:
            - "${config-path}/server/internal/service/{registry,presence,drain,instances}/*.go"
            - "${config-path}/server/internal/{cluster,config,monitor}/**.go"
            - "!${config-path}/server/internal/cluster/peers/**.go"
            - "!${config-path}/server/internal/monitor/{webhook,process,alarmtest}/*.go"
          deny:
            - {pkg: net/http, desc: statuses belong to the front ends}
            - {pkg: rollcall/internal/wire, desc: formats and codes belong to the front ends}
        presence:
          files: ["${config-path}/server/internal/service/presence/*.go"]
          deny:
            - {pkg: rollcall/server/internal/service/registry, desc: imports only point down}
        server:
          files: ["${config-path}/server/*.go", "!$test"]
          deny:
            - {pkg: rollcall/client, desc: the server does not use its own SDK}
            - {pkg: rollcall/cmd, desc: imports only point down}
        # Each big library has one home.
        gossip-library:
          files: [$all, "!${config-path}/distro/**.go"]
          deny:
            - {pkg: github.com/hashicorp/memberlist, desc: memberlist types stay in distro}
        raft-libraries:
          files: [$all, "!${config-path}/raftstore/**.go"]
          deny:
            - {pkg: github.com/hashicorp/raft, desc: raft types stay in raftstore}
            - {pkg: go.etcd.io/bbolt, desc: the log store stays in raftstore}
        network-libraries:
          files:
            - "${config-path}/naming/**.go"
            - "${config-path}/consistency/**.go"
            - "${config-path}/distro/**.go"
            - "${config-path}/raftstore/**.go"
            - "${config-path}/push/**.go"
          deny:
            - {pkg: net/http, desc: HTTP and gRPC types stay in server and client}
            - {pkg: google.golang.org/grpc, desc: HTTP and gRPC types stay in server and client}
        test-libraries:
          files: [$all]
          deny:
            - {pkg: github.com/stretchr/testify/assert, desc: use testify/require}
            - {pkg: github.com/stretchr/testify/mock, desc: write a fake}
            - {pkg: github.com/stretchr/testify/suite, desc: write plain tests}
    errcheck:
      exclude-functions:
        # A response body that was read has no error left to tell.
        - (io.ReadCloser).Close
    exhaustive:
      default-signifies-exhaustive: true
      ignore-types: ['^google\.golang\.org/protobuf/encoding/protowire\.(Number|Type)$'] # numbers of the encoding, no enumeration
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: '^slog\.(Logger\.)?((Warn|Error)(Context)?|Log(Attrs)?)$'
          msg: report a lasting fault as a condition of package problem, and anything else with problem.Passing
        - pattern: '^fmt\.Print'
          msg: only cmd writes to standard output; log with the injected slog.Logger
        - pattern: '^time\.Sleep$'
          msg: wait for the thing itself, with a deadline; sleeping belongs in *_synctest_test.go
    # scripts/lint.sh enables these two, and applies them only to new lines.
    gocritic:
      disable-all: true
      enabled-checks: [ruleguard]
      settings:
        ruleguard:
          rules: ${config-path}/scripts/lint-rules.go
          failOn: all
    lll:
      line-length: 120
      tab-width: 1
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: exported
        - name: package-comments
        - name: context-as-argument
        - name: receiver-naming
        - name: error-naming
        # A decision that ignores its Tx may have called a function that makes another one. Name it _ if it only reads.
        - name: unused-parameter
          arguments: [{allow-regex: '^([^t]|t[^x]|tx.|t$)'}]
    sloglint:
      no-mixed-args: true
      static-msg: true
      msg-style: lowercased
    thelper:
      tb:
        name: false # a helper's parameter is t, whichever of the types it has

  exclusions:
    generated: lax
    rules:
      - path: '(^cmd/|_synctest_test\.go$)'
        linters: [forbidigo]
        text: 'fmt\.Print|time\.Sleep'
      # These files write the warnings of conditions and of libraries, or belong to programs without `rollcall status`.
      - path: '^(internal/problem/[^/]+$|(distro|raftstore)/log\.go$|client/|examples/|integration/)|_test\.go$'
        linters: [forbidigo]
        text: 'package problem'
      # These messages are constants of the callers and of the catalog.
      - path: '^internal/problem/(report|table)\.go$'
        linters: [sloglint]
        text: 'message should be'
      # The catalog of problems is a list of immutable variables.
      - path: '^internal/problem/catalog'
        linters: [gochecknoglobals]
      # Golden files are rewritten by `go test -update`; a flag can only be registered once for a package.
      - path: '_test\.go$'
        linters: [gochecknoglobals]
        text: '^update is a global variable'
      # A function literal, and a case of the stores' contract, is the body of a
      # subtest: t.Helper would hide the line that failed.
      - linters: [thelper]
        text: 'should start from t\.Helper'
        source: 'func\(t '
      - path: '^consistency/storetest/'
        linters: [thelper]
        text: 'should start from t\.Helper'

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
  uniq-by-line: false

formatters:
  enable: [gofumpt, goimports]
  settings:
    gofumpt:
      module-path: rollcall
    goimports:
      local-prefixes: [rollcall]
  exclusions:
    generated: lax
