# Runs `lanternist source accept-gap` on the first volume of the StatefulSet, which must be scaled to 0.
apiVersion: batch/v1
kind: Job
metadata:
  name: lanternist-accept-gap
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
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
          image: lanternist:local
          args: [source, accept-gap]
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
        - name: state
          persistentVolumeClaim: {claimName: state-lanternist-0}
