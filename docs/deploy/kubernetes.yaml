# Three nodes in any namespace. Clients in that namespace connect to samsa:9092.
apiVersion: v1
kind: Service
metadata:
  name: samsa
spec:
  selector:
    app.kubernetes.io/name: samsa
  ports:
    - name: kafka
      port: 9092
---
# This service gives every pod a DNS name. The nodes must reach each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: samsa-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: samsa
  ports:
    - name: kafka
      port: 9092
    - name: peer
      port: 9093
    - name: http
      port: 8080
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: samsa
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: samsa
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: samsa
spec:
  serviceName: samsa-nodes
  replicas: 3
  # No pod becomes ready without a quorum, so the pods must start together. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: samsa
  template:
    metadata:
      labels:
        app.kubernetes.io/name: samsa
    spec:
      # The preStop hook takes up to a minute, and the graceful shutdown needs time after it.
      terminationGracePeriodSeconds: 120
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: samsa
      containers:
        - name: samsa
          # Replace this with the image that you have built from the Dockerfile.
          image: registry.example.com/samsa:0.9.0
          args: ['--node-id-from-hostname']
          env:
            - name: POD
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: DOMAIN
              value: samsa-nodes.$(NAMESPACE).svc
            - name: KAFKA_CONTROLLER_QUORUM_VOTERS
              value: 0@samsa-0.$(DOMAIN):9093,1@samsa-1.$(DOMAIN):9093,2@samsa-2.$(DOMAIN):9093
            - name: KAFKA_LISTENERS
              value: PLAINTEXT://:9092,CONTROLLER://:9093
            - name: KAFKA_ADVERTISED_LISTENERS
              value: PLAINTEXT://$(POD).$(DOMAIN):9092
            - name: KAFKA_SAMSA_HTTP_LISTENER
              value: http://:8080
            - name: KAFKA_DEFAULT_REPLICATION_FACTOR
              value: '3'
            - name: KAFKA_MIN_INSYNC_REPLICAS
              value: '2'
          ports:
            - name: kafka
              containerPort: 9092
            - name: peer
              containerPort: 9093
            - name: http
              containerPort: 8080
          livenessProbe:
            httpGet:
              path: /health
              port: http
            timeoutSeconds: 5
            failureThreshold: 6
          # A rolling update or an eviction continues only when the replicas of the restarted pod are in sync again.
          readinessProbe:
            httpGet:
              path: /in-sync
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            preStop:
              exec:
                command:
                  - node
                  - --input-type=module
                  - --eval
                  - |
                    setTimeout(() => process.exit(1), 60_000)
                    while (!(await fetch('http://127.0.0.1:8080/safe-to-stop')).ok)
                      await new Promise((resolve) => setTimeout(resolve, 1000))
                    process.exit(0)
          resources:
            requests:
              cpu: 500m
              memory: 512Mi
            limits:
              # Includes the schema registry's two sandboxes, because an out-of-memory kill stops the whole container.
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/kafka/data
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
