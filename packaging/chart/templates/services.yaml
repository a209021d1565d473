# For clients: any member that is ready.
apiVersion: v1
kind: Service
{{ include "etcdpp.metadata" (dict "root" . "name" (include "etcdpp.name" .) "annotations" .Values.service.annotations) }}
spec:
  type: {{ include "etcdpp.string" .Values.service.type }}
  selector:
    {{- include "etcdpp.selector" . | nindent 4 }}
  ports:
    - { name: client, port: 2379, targetPort: client }
---
# The names of the members, which find each other before they are ready. Metrics are here, since they
# ask for no certificate, and the other service may be a load balancer.
apiVersion: v1
kind: Service
{{ include "etcdpp.metadata" (dict "root" . "name" (printf "%s-peers" (include "etcdpp.name" .))) }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "etcdpp.selector" . | nindent 4 }}
  ports:
    - { name: client, port: 2379, targetPort: client }
    - { name: peer, port: 2380, targetPort: peer }
    - { name: metrics, port: 2381, targetPort: metrics }
