version: "2"
run:
  timeout: 0s  # no limit: in CI the linter gets only the time that the tests leave
formatters:
  enable: [gofmt]
linters:
  default: none
  enable:
    - bodyclose      # a leaked body is a leaked connection
    - copyloopvar
    - depguard       # imports point from higher layers to lower ones
    - errcheck       # no error is swallowed
    - errorlint      # wrapped errors are compared with errors.Is and errors.As
    - forbidigo
    - govet
    - ineffassign
    - misspell
    - nilerr         # returning nil after an error loses it
    - noctx
    - nolintlint
    - revive
    - rowserrcheck
    - sqlclosecheck
    - staticcheck
    - unconvert
    - unused
    - usestdlibvars
    - wastedassign
  exclusions:
    presets:
      - std-error-handling  # Close of what was only read, Flush, Remove of what may be gone
    rules:
      - path: test/devstack/
        linters: [noctx]  # servers outlive the context that they are started under
      - path: test/devstack/
        linters: [errcheck]  # cleaning up after a server that is gone; what matters is checked by tests of what is left
      - path: _test\.go
        linters: [errcheck, noctx, bodyclose]  # a test's cleanup may fail quietly; its assertions do not
      - path: cmd/lanternist/main\.go
        linters: [forbidigo]  # the one place that exits
      - path: main_test\.go
        linters: [forbidigo]  # TestMain exits
      - path: cdc/feedback_test\.go
        linters: [forbidigo]  # it sleeps in a synctest bubble, in no time
      - path: _test\.go|test/|^(bench|client|examples|internal/(testing|tools|cloud/(outgoing|pgconnect)))/
        text: connect with package
        linters: [forbidigo]  # those packages, and code outside the daemon and its commands
  settings:
    errcheck:
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (net/http.ResponseWriter).Write
    forbidigo:
      forbid:
        - pattern: ^time\.Sleep$
          msg: wait for a signal, or poll with a deadline
        - pattern: ^log\.(Fatal|Panic|Print)
          msg: return the error; slog is passed in
        - pattern: ^os\.Exit$
          msg: only main exits
        - pattern: ^(pgx|pgconn|pgxpool)\.((Connect|ParseConfig)(Config|WithOptions)?|New|NewWithConfig)$
          msg: connect with package pgconnect
        - pattern: ^(http\.(DefaultClient|DefaultTransport|Get|Head|Post|PostForm)|x509\.(NewCertPool|SystemCertPool))$
          msg: connect with package outgoing
    govet:
      enable: [nilness, sortslice, unusedwrite]
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: errorf
        - name: exported
          arguments: [disableStutteringCheck]
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: unexported-return
        - name: unreachable-code
        - name: var-declaration
    staticcheck:
      checks:
        - all
        - -ST1003  # names such as XID and OID are Postgres'
        - -QF1001  # De Morgan's form is not always the one that reads better
    # The order of imports. It is written from internal/README.md by: go test ./docs -run TestLinterHasTheLayers -update
    depguard:
      rules:
        engine:
          files:
            - '${config-path}/{daemon}/**'
            - '!$test'
            - '!${config-path}/**test/*.go'
          deny:
            - {pkg: github.com/lanternist/lanternist/test/bench, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/clients, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cmd, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/docs, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/e2e, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/examples, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cli, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/tools, desc: programs is a higher layer; see internal/README.md}
        api:
          files:
            - '${config-path}/{httpapi,daemon/front,store/cluster,httpapi/console}/**'
            - '!$test'
            - '!${config-path}/**test/*.go'
          deny:
            - {pkg: github.com/lanternist/lanternist/test/bench, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/clients, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cmd, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/docs, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/e2e, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/examples, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cli, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/daemon, desc: engine is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/tools, desc: programs is a higher layer; see internal/README.md}
        delivery:
          files:
            - '${config-path}/{projectors/relay,projectors/queue,projectors/consumers,projectors/consumers,eventstore/process,eventstore/decider}/**'
            - '!$test'
            - '!${config-path}/**test/*.go'
          deny:
            - {pkg: github.com/lanternist/lanternist/test/bench, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/clients, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cmd, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/docs, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/e2e, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/examples, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cli, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/store/cluster, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/daemon/front, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi/console, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/daemon, desc: engine is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/tools, desc: programs is a higher layer; see internal/README.md}
        readers:
          files:
            - '${config-path}/{domain,folds,audit,asof,history,httpapi/live,httpapi/access/rules,views/searchbox,verify}/**'
            - '!$test'
            - '!${config-path}/**test/*.go'
          deny:
            - {pkg: github.com/lanternist/lanternist/test/bench, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/clients, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cmd, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/docs, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/e2e, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore/decider, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/examples, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cli, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/store/cluster, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/daemon/front, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi/console, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/consumers, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/daemon, desc: engine is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/consumers, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore/process, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/queue, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/relay, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/tools, desc: programs is a higher layer; see internal/README.md}
        views:
          files:
            - '${config-path}/{projectors,views,httpapi/access/rules,views/trust,projectors,httpapi/typegen,plan}/**'
            - '!$test'
            - '!${config-path}/**test/*.go'
          deny:
            - {pkg: github.com/lanternist/lanternist/projectors/asof, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/audit, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/bench, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/clients, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cmd, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/docs, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/envelopes, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/e2e, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore/decider, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/examples, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore/folds, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/history, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi/live, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi/access/rules, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cli, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/store/cluster, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/daemon/front, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi/console, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/consumers, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/daemon, desc: engine is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/consumers, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore/process, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/queue, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/relay, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/views/searchbox, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/tools, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/verify, desc: readers is a higher layer; see internal/README.md}
        data:
          files:
            - '${config-path}/{ingest,cdc,journal,mirror,control,store/cluster,schemas,identity,deadletter,consumers,privacy,erasure,config,daemon/config,client,eventstore,migrations}/**'
            - '!$test'
            - '!${config-path}/**test/*.go'
            - '!${config-path}/eventstore/decider/**'
            - '!${config-path}/internal/cluster/feed/**'
            - '!${config-path}/internal/cluster/front/**'
          deny:
            - {pkg: github.com/lanternist/lanternist/projectors/asof, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/audit, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/bench, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/clients, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cmd, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/docs, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/envelopes, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/e2e, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore/decider, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/examples, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore/folds, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/history, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi/live, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi/access/rules, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi/access/rules, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cli, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/store/cluster, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/daemon/front, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi/console, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/consumers, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/daemon, desc: engine is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/consumers, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore/process, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/queue, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/relay, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/views/searchbox, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/tools, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/views/trust, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi/typegen, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/views/plan, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/verify, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/views, desc: views is a higher layer; see internal/README.md}
        base:
          files:
            - '${config-path}/{row,event,internal/expr,httpapi/access,views/query,internal/text,internal/cloud,projectors/tracing,test,internal/base,backoff,suggest}/**'
            - '!$test'
            - '!${config-path}/**test/*.go'
            - '!${config-path}/internal/access/live/**'
            - '!${config-path}/internal/access/rules/**'
            - '!${config-path}/internal/access/viewclaims/**'
            - '!${config-path}/internal/text/searchbox/**'
          deny:
            - {pkg: github.com/lanternist/lanternist/projectors/asof, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/audit, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/bench, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cdc, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/client, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/clients, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cmd, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/daemon/config, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/consumers, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/store/control, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/store/deadletter, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/docs, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/envelopes, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/e2e, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/store/erasure, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore/decider, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/examples, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore/folds, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/history, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cdc/identity, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cdc/ingest, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi/live, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi/access/rules, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi/access/rules, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cli, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/store/cluster, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/store/cluster, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/daemon/front, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/daemon/config, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi/console, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/consumers, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/daemon, desc: engine is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/consumers, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore/process, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/queue, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/relay, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/views/searchbox, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/test/tools, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/views/trust, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi/typegen, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/store/journal, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/migrations, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/store/mirror, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/views/plan, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/store/privacy, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/schemas, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors/verify, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/views, desc: views is a higher layer; see internal/README.md}
