# Three nodes without TLS or authentication, for Kubernetes 1.28 or later. Prefer flotilla-secure.yaml.
# See docs/operate/deployment.md.
apiVersion: v1
kind: Service
metadata:
  name: flotilla-nodes
spec:
  clusterIP: None
  # Nodes must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: flotilla
  ports:
    - { name: kafka, port: 9092 }
    - { name: peer, port: 9192 }
    - { name: admin, port: 9644 }
---
# The bootstrap address for clients.
apiVersion: v1
kind: Service
metadata:
  name: flotilla
spec:
  selector:
    app.kubernetes.io/name: flotilla
  ports:
    - { name: kafka, port: 9092 }
    # These answer only for the protocols in FLOTILLA_PROTOCOLS.
    - { name: amqp, port: 5672 }
    - { name: rocketmq, port: 9876 }
    - { name: rocketmq-grpc, port: 8081 }
    - { name: stomp, port: 61613 }
    - { name: beanstalk, port: 11300 }
---
# A peer port without TLS gives full access. This has an effect only if the cluster's network plugin enforces policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: flotilla
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: flotilla
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: flotilla
    # Everyone else: all but 9192 to 9255, the peer ports of up to 64 workers. Adapt it to another peer.port or worker.port.step.
    - ports:
        - { protocol: TCP, port: 1, endPort: 9191 }
        - { protocol: TCP, port: 9256, endPort: 65535 }
        # For network plugins without endPort. With these, also list the Kafka and admin ports of further workers.
        - { protocol: TCP, port: 9092 }
        - { protocol: TCP, port: 9644 }
        - { protocol: TCP, port: 5672 }
        - { protocol: TCP, port: 9876 }
        - { protocol: TCP, port: 8081 }
        - { protocol: TCP, port: 61613 }
        - { protocol: TCP, port: 11300 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: flotilla
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: flotilla
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: flotilla
spec:
  serviceName: flotilla-nodes
  # Scale by changing this. The next `kubectl apply` would undo a `kubectl scale`, and stop pods that have data.
  replicas: 3
  # The first start needs all voters, so OrderedReady would wait forever.
  podManagementPolicy: Parallel
  # A margin only: not every Kubernetes release honours it with Parallel. The readiness probe paces an update.
  minReadySeconds: 30
  # A scale-down by mistake must not delete replicas.
  persistentVolumeClaimRetentionPolicy: { whenScaled: Retain, whenDeleted: Retain }
  selector:
    matchLabels:
      app.kubernetes.io/name: flotilla
  template:
    metadata:
      labels:
        app.kubernetes.io/name: flotilla
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      # With DoNotSchedule, no pod would start on machines without a zone label.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: flotilla
      # Two nodes on one machine could hold a majority of a partition's replicas.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: flotilla
      containers:
        - name: flotilla
          image: flotilla:local
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
            - name: DOMAIN
              value: flotilla-nodes.$(POD_NAMESPACE).svc
            - name: FLOTILLA_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            # Kubernetes 1.35 and later copy this label from the machine. Without it, the node has no rack.
            - name: FLOTILLA_RACK
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
            - name: FLOTILLA_ADVERTISED_HOST
              value: $(POD_NAME).$(DOMAIN)
            # Besides Kafka's: a list of amqp, rocketmq, stomp and beanstalk, or all.
            - name: FLOTILLA_PROTOCOLS
              value: none
            # One for each requested core, with at least 512Mi each. See docs/operate/workers.md before you lower it.
            - name: FLOTILLA_WORKERS
              value: '1'
            # The founders, through which further pods join. Leave it as it is when you scale.
            - name: FLOTILLA_VOTERS
              value: 0@flotilla-0.$(DOMAIN):9192,1@flotilla-1.$(DOMAIN):9192,2@flotilla-2.$(DOMAIN):9192
          ports:
            - { name: kafka, containerPort: 9092 }
            - { name: peer, containerPort: 9192 }
            - { name: admin, containerPort: 9644 }
            - { name: amqp, containerPort: 5672 }
            - { name: rocketmq, containerPort: 9876 }
            - { name: rocketmq-grpc, containerPort: 8081 }
            - { name: stomp, containerPort: 61613 }
            - { name: beanstalk, containerPort: 11300 }
          # The admin port opens after log recovery.
          startupProbe:
            tcpSocket: { port: admin }
            periodSeconds: 2
            failureThreshold: 900
          # No liveness probe: /healthz fails on a full disk and /readyz on a broken link, and a restart fixes neither.
          # Without the exclusion, the Service would drop the last survivor, which still serves reads.
          # Without caught-up, updates and evictions would go on while this pod still copies its replicas.
          readinessProbe:
            httpGet: { path: '/readyz?exclude=majority&include=caught-up', port: admin }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: { cpu: '1', memory: 2Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/flotilla }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
