# SPDX-License-Identifier: MPL-2.0
# Three brokers, three workers and a gateway. doc/admin/containers.md has the commands that create:
# - the Secret `dfs`, with cluster.cfg and all keys;
# - the Secrets `dfs-worker` and `dfs-gateway`, with cluster.cfg and only the keys of that role;
# - the ConfigMap `dfs-new-disks`, with the time until which a node may label a volume that has
#   no disk label and use it as a new disk.
apiVersion: v1
kind: Service
metadata: {name: dfs, labels: {app: dfs}}
spec:
  # Each pod needs a DNS name before it is ready, because the brokers must all reach each other
  # when the cluster first starts.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: dfs}
  ports:
    - {name: clients, port: 9000}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: broker, labels: {app: dfs}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: dfs, role: broker}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: broker, labels: {app: dfs}}
spec:
  replicas: 3
  serviceName: dfs
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: dfs, role: broker}}
  template:
    metadata: {labels: {app: dfs, role: broker}}
    spec:
      # Run each pod of this role on a separate machine. With too few machines, a pod stays Pending.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app: dfs, role: broker}}
      securityContext:
        runAsNonRoot: true
        runAsUser: 900
        runAsGroup: 900
        fsGroup: 900
        fsGroupChangePolicy: OnRootMismatch # otherwise each start visits every file of the volume
      containers:
        - name: broker
          image: dfs:0.6.0
          env:
            - name: DFS_NEW_UNTIL
              valueFrom: {configMapKeyRef: {name: dfs-new-disks, key: until, optional: true}}
          # The liveness probe checks only this process, and passes even without a leader.
          # Restarting the remaining pods would not restore a lost quorum.
          startupProbe:
            exec: {command: [dfs-node, --ready]}
            periodSeconds: 5
            failureThreshold: 17280 # one day, because an interrupted startup has to begin again
          readinessProbe: {exec: {command: [dfs-node, --ready]}}
          livenessProbe:
            exec: {command: [dfs-node, --alive]}
            periodSeconds: 30
            timeoutSeconds: 10
          resources:
            requests: {cpu: 250m, memory: 256Mi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: config, mountPath: /config, readOnly: true}
            - {name: work, mountPath: /dfs}
            - {name: data, mountPath: /dfs/data}
      volumes:
        - name: config
          secret: {secretName: dfs}
        - name: work
          emptyDir: {}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: worker, labels: {app: dfs}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: dfs, role: worker}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: worker, labels: {app: dfs}}
spec:
  replicas: 3
  serviceName: dfs
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: dfs, role: worker}}
  template:
    metadata: {labels: {app: dfs, role: worker}}
    spec:
      # Run each pod of this role on a separate machine. With too few machines, a pod stays Pending.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app: dfs, role: worker}}
      securityContext:
        runAsNonRoot: true
        runAsUser: 900
        runAsGroup: 900
        fsGroup: 900
        fsGroupChangePolicy: OnRootMismatch # otherwise each start visits every file of the volume
      containers:
        - name: worker
          image: dfs:0.6.0
          env:
            - name: DFS_NEW_UNTIL
              valueFrom: {configMapKeyRef: {name: dfs-new-disks, key: until, optional: true}}
          # The liveness probe checks only this process, and passes even without a leader.
          # Restarting the remaining pods would not restore a lost quorum.
          startupProbe:
            exec: {command: [dfs-node, --ready]}
            periodSeconds: 5
            failureThreshold: 17280 # one day, because an interrupted startup has to begin again
          readinessProbe: {exec: {command: [dfs-node, --ready]}}
          livenessProbe:
            exec: {command: [dfs-node, --alive]}
            periodSeconds: 30
            timeoutSeconds: 10
          resources:
            requests: {cpu: 250m, memory: 256Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: config, mountPath: /config, readOnly: true}
            - {name: work, mountPath: /dfs}
            - {name: data, mountPath: /dfs/data}
      volumes:
        - name: config
          secret: {secretName: dfs-worker}
        - name: work
          emptyDir: {}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 100Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: dfs-gateway, labels: {app: dfs}}
spec:
  selector: {app: dfs, role: gateway}
  ports:
    - {name: s3, port: 9080}
    - {name: web, port: 9081}
---
# A gateway stores nothing, but its pod needs the fixed host name that a StatefulSet gives it.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: gateway, labels: {app: dfs}}
spec:
  replicas: 1
  serviceName: dfs
  selector: {matchLabels: {app: dfs, role: gateway}}
  template:
    metadata: {labels: {app: dfs, role: gateway}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 900, runAsGroup: 900, fsGroup: 900}
      containers:
        - name: gateway
          image: dfs:0.6.0
          readinessProbe: {exec: {command: [dfs-node, --ready]}}
          livenessProbe:
            exec: {command: [dfs-node, --alive]}
            periodSeconds: 30
            timeoutSeconds: 10
          resources:
            requests: {cpu: 250m, memory: 256Mi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: config, mountPath: /config, readOnly: true}
            - {name: work, mountPath: /dfs}
      volumes:
        - name: config
          secret: {secretName: dfs-gateway}
        - name: work
          emptyDir: {}
