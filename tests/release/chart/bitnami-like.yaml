# One member with the names, paths and user that Bitnami's chart gives to a release named "etcd".
apiVersion: v1
kind: Secret
metadata: { name: etcd }
stringData: { etcd-root-password: change-me }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: etcd }
spec:
  serviceName: etcd-headless
  selector: { matchLabels: { app: etcd } }
  template:
    metadata: { labels: { app: etcd } }
    spec:
      securityContext: { runAsUser: 1001, fsGroup: 1001 }
      containers:
        - name: etcd
          image: bitnami/etcd:3
          command:
            - etcd
            - --data-dir=/bitnami/etcd/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --advertise-client-urls=http://etcd:2379
          volumeMounts: [{ name: data, mountPath: /bitnami/etcd }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
