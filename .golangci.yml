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
      - path: internal/testing/devstack/
        linters: [noctx]  # servers outlive the context that they are started under
      - path: internal/testing/devstack/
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
            - '${config-path}/{internal/engine}/**'
            - '!$test'
            - '!${config-path}/**test/*.go'
          deny:
            - {pkg: github.com/lanternist/lanternist/bench, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/clients, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cmd, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/docs, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/e2e, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/examples, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cli, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/tools, desc: programs is a higher layer; see internal/README.md}
        api:
          files:
            - '${config-path}/{httpapi,internal/cluster/front,internal/cluster/feed,internal/console}/**'
            - '!$test'
            - '!${config-path}/**test/*.go'
          deny:
            - {pkg: github.com/lanternist/lanternist/bench, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/clients, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cmd, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/docs, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/e2e, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/examples, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cli, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/engine, desc: engine is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/tools, desc: programs is a higher layer; see internal/README.md}
        delivery:
          files:
            - '${config-path}/{internal/relay,internal/queue,internal/existing,internal/documents,internal/process,eventstore/decider}/**'
            - '!$test'
            - '!${config-path}/**test/*.go'
          deny:
            - {pkg: github.com/lanternist/lanternist/bench, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/clients, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cmd, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/docs, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/e2e, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/examples, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cli, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cluster/feed, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cluster/front, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/console, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/engine, desc: engine is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/tools, desc: programs is a higher layer; see internal/README.md}
        readers:
          files:
            - '${config-path}/{domain,folds,audit,asof,history,internal/access/live,internal/access/viewclaims,internal/text/searchbox,verify}/**'
            - '!$test'
            - '!${config-path}/**test/*.go'
          deny:
            - {pkg: github.com/lanternist/lanternist/bench, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/clients, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cmd, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/docs, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/e2e, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore/decider, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/examples, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cli, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cluster/feed, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cluster/front, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/console, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/documents, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/engine, desc: engine is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/existing, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/process, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/queue, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/relay, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/tools, desc: programs is a higher layer; see internal/README.md}
        views:
          files:
            - '${config-path}/{projectors,views,internal/access/rules,internal/trust,internal/sinkdiff,internal/typegen,plan}/**'
            - '!$test'
            - '!${config-path}/**test/*.go'
          deny:
            - {pkg: github.com/lanternist/lanternist/asof, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/audit, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/bench, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/clients, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cmd, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/docs, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/domain, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/e2e, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore/decider, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/examples, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/folds, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/history, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/access/live, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/access/viewclaims, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cli, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cluster/feed, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cluster/front, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/console, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/documents, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/engine, desc: engine is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/existing, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/process, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/queue, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/relay, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/text/searchbox, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/tools, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/verify, desc: readers is a higher layer; see internal/README.md}
        data:
          files:
            - '${config-path}/{ingest,cdc,journal,mirror,control,internal/cluster,schemas,identity,deadletter,consumers,privacy,erasure,config,internal/configtexts,client,eventstore,migrations}/**'
            - '!$test'
            - '!${config-path}/**test/*.go'
            - '!${config-path}/eventstore/decider/**'
            - '!${config-path}/internal/cluster/feed/**'
            - '!${config-path}/internal/cluster/front/**'
          deny:
            - {pkg: github.com/lanternist/lanternist/asof, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/audit, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/bench, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/clients, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cmd, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/docs, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/domain, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/e2e, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore/decider, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/examples, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/folds, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/history, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/access/live, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/access/rules, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/access/viewclaims, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cli, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cluster/feed, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cluster/front, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/console, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/documents, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/engine, desc: engine is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/existing, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/process, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/queue, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/relay, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/sinkdiff, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/text/searchbox, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/tools, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/trust, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/typegen, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/plan, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/verify, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/views, desc: views is a higher layer; see internal/README.md}
        base:
          files:
            - '${config-path}/{row,event,internal/expr,internal/access,internal/query,internal/text,internal/cloud,internal/tracing,internal/testing,internal/base,backoff,suggest}/**'
            - '!$test'
            - '!${config-path}/**test/*.go'
            - '!${config-path}/internal/access/live/**'
            - '!${config-path}/internal/access/rules/**'
            - '!${config-path}/internal/access/viewclaims/**'
            - '!${config-path}/internal/text/searchbox/**'
          deny:
            - {pkg: github.com/lanternist/lanternist/asof, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/audit, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/bench, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cdc, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/client, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/clients, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/cmd, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/config, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/consumers, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/control, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/deadletter, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/docs, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/domain, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/e2e, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/erasure, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/eventstore/decider, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/examples, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/folds, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/history, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/httpapi, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/identity, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/ingest, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/access/live, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/access/rules, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/access/viewclaims, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cli, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cluster, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cluster/feed, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/cluster/front, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/configtexts, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/console, desc: api is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/documents, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/engine, desc: engine is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/existing, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/process, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/queue, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/relay, desc: delivery is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/sinkdiff, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/text/searchbox, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/tools, desc: programs is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/trust, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/internal/typegen, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/journal, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/migrations, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/mirror, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/plan, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/privacy, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/projectors, desc: views is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/schemas, desc: data is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/verify, desc: readers is a higher layer; see internal/README.md}
            - {pkg: github.com/lanternist/lanternist/views, desc: views is a higher layer; see internal/README.md}
