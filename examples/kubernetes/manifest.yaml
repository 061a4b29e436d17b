# Lanternist on Kubernetes: two nodes, with their state in Postgres. docs/guides/kubernetes.md explains it.
apiVersion: v1
kind: Secret
metadata:
  name: lanternist
stringData:
  # Fill in both. The daemon does not start while one is empty.
  database-url: ""   # postgres://USER:PASSWORD@HOST/DATABASE, not through a pooler
  api-token: ""      # openssl rand -hex 32
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: lanternist
data:
  lanternist.yaml: |
    source:
      url: ${DATABASE_URL}
      on_gap: recover   # after a failover or a lost slot, the daemon finds what it has missed
      tables: [public.orders, public.customers]
    postgres:
      url: ${DATABASE_URL}
    journal:
      url: ${DATABASE_URL}   # the schema lanternist_state
    cluster:
      node: ${POD_NAME}
      address: http://${POD_IP}:8080   # with IPv6: "http://[${POD_IP}]:8080"
    mirror:
      dir: /var/lib/lanternist/mirror
    http:
      listen: 0.0.0.0:8080
      token: ${LANTERNIST_TOKEN}
    log:
      format: json
    views: ["*.view.yaml"]   # a key of a ConfigMap cannot contain a slash
  orders.view.yaml: |
    view: orders
    from: public.orders
    values: sql
    fields:
      id:
      status: {as: keyword}
      total:
      customer: {one: public.customers, on: {id: customer_id}, fields: {name: }}
    search: {}
---
apiVersion: v1
kind: Service
metadata:
  name: lanternist
spec:
  selector:
    app.kubernetes.io/name: lanternist
  ports:
    - {name: http, port: 8080, targetPort: http}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: lanternist
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: lanternist
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: lanternist
spec:
  replicas: 2
  minReadySeconds: 30   # a restarted pod catches up before an update stops the other
  serviceName: lanternist
  podManagementPolicy: Parallel   # a broken pod does not keep the other from starting
  selector:
    matchLabels:
      app.kubernetes.io/name: lanternist
  template:
    metadata:
      labels:
        app.kubernetes.io/name: lanternist
    spec:
      terminationGracePeriodSeconds: 60   # a stop takes up to 45 seconds
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: lanternist
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: lanternist
          image: lanternist:local   # built from the Dockerfile of the repository
          args: [run]
          env:
            - name: LANTERNIST_CONFIG
              value: /etc/lanternist/lanternist.yaml
            - name: DATABASE_URL
              valueFrom:
                secretKeyRef: {name: lanternist, key: database-url}
            - name: LANTERNIST_TOKEN
              valueFrom:
                secretKeyRef: {name: lanternist, key: api-token}
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
          ports:
            - {name: http, containerPort: 8080}
          # /healthz answers during the first load and without Postgres, so neither restarts the pod.
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Both pods are ready while they can read a view, also while neither is the leader.
          readinessProbe:
            httpGet: {path: "/readyz?for=reads", port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/lanternist, readOnly: true}
            - {name: state, mountPath: /var/lib/lanternist}
      volumes:
        - name: config
          configMap: {name: lanternist}
  volumeClaimTemplates:
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}   # for the mirror
