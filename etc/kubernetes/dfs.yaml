# SPDX-License-Identifier: MPL-2.0
# Three brokers and three workers. See doc/admin/containers.md for the commands that create:
# - the Secret `dfs`, with cluster.cfg and all keys;
# - the Secret `dfs-worker`, with cluster.cfg and only the keys that workers need;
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
      securityContext: {runAsNonRoot: true, runAsUser: 900, runAsGroup: 900, fsGroup: 900}
      containers:
        - name: broker
          image: dfs:0.5.0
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
      securityContext: {runAsNonRoot: true, runAsUser: 900, runAsGroup: 900, fsGroup: 900}
      containers:
        - name: worker
          image: dfs:0.5.0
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
